package plot

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/text/human"
)

const allSlots = 16384

// planted returns a chart of equal nodes whose slots have a load of 10, apart from the hot ones.
func planted(nodes int, hot map[int]float64) Slots {
	c := Slots{Measure: "keys", Cause: "the hash tag {a}", Nodes: make([]SlotOwner, nodes), Names: map[int]string{}}
	for s := range allSlots {
		owner, load := s*nodes/allSlots, 10.0
		if hot[s] > 0 {
			load = hot[s]
			c.Names[s] = fmt.Sprintf("{tag%d}", s)
		}
		c.Loads = append(c.Loads, load)
		c.Owners = append(c.Owners, owner)
		c.Nodes[owner].Name = fmt.Sprintf("n%d", owner)
		c.Nodes[owner].Load += load
		if c.Nodes[owner].Load > c.Nodes[c.Fullest].Load {
			c.Fullest = owner
		}
	}
	return c
}

// numbers returns the groups of every match of a pattern, in which # stands for a number.
func numbers(t *testing.T, svg, pattern string) (all [][]float64) {
	t.Helper()
	for _, match := range regexp.MustCompile(strings.ReplaceAll(pattern, "#", `([-\d.]+)`)).FindAllStringSubmatch(svg, -1) {
		var values []float64
		for _, text := range match[1:] {
			v, err := strconv.ParseFloat(text, 64)
			if err != nil {
				t.Fatal(err)
			}
			values = append(values, v)
		}
		all = append(all, values)
	}
	if all == nil {
		t.Fatalf("no %s in %s", pattern, svg)
	}
	return all
}

func TestSlotsInATerminal(t *testing.T) {
	for _, c := range []struct {
		nodes int
		style human.Style
		want  string
	}{
		{2, human.Style{Width: 81}, `
 node       slots     keys  of keys  × mean
 n0        0-8191   81,920   33.3 %   0.667  █████████
 n1    8192-16383  163,840   66.7 %   1.333  ██████████████████  the hash tag {a}`},
		{2, human.Style{Width: 51}, `
 node       slots  of keys  × mean
 n0        0-8191   33.3 %   0.667  ███████▌
 n1    8192-16383   66.7 %   1.333  ███████████████`},
		{16, human.Style{Width: 81, Height: 24}, `
 node        slots    keys  of keys  × mean
 n8      8192-9215  92,160   37.5 %   6.000  ████████████████████████
 n0         0-1023  10,240    4.2 %   0.667  ██▋
 n1      1024-2047  10,240    4.2 %   0.667  ██▋
 … 11 nodes in between
 n14   14336-15359  10,240    4.2 %   0.667  ██▋
 n15   15360-16383  10,240    4.2 %   0.667  ██▋`},
	} {
		chart := planted(c.nodes, map[int]float64{9000: 81_930})
		if got := "\n" + strings.Join(chart.Text(c.style), "\n"); got != c.want {
			t.Errorf("got%s\nwant%s", got, c.want)
		}
	}
}

func TestManyNodesShowTheirExtremes(t *testing.T) {
	c := Slots{Nodes: make([]SlotOwner, 100)}
	byLoad := rand.New(rand.NewPCG(1, 2)).Perm(len(c.Nodes))
	for load, i := range byLoad {
		c.Nodes[i].Load = float64(load)
	}
	c.Fullest = byLoad[99]
	want := []int{byLoad[99], byLoad[98], byLoad[97], leftOut, byLoad[1], byLoad[0]}
	if got := c.listed(16, 6); !slices.Equal(got, want) {
		t.Errorf("got the nodes %v, want %v", got, want)
	}
}

// TestOneHotSlotShowsAtAnyWidth reads the picture as a reader would: the pin stands in the
// highlighted band, and the axis gives its load.
func TestOneHotSlotShowsAtAnyWidth(t *testing.T) {
	for _, width := range []int{Narrow, Wide} {
		for _, nodes := range []int{3, 100} {
			for _, hot := range []int{0, 5461, 5462, 11304, allSlots - 1} {
				for load, tick := range map[float64]string{100: "100", 1000: "1,000"} { // a linear and a logarithmic axis
					svg := planted(nodes, map[int]float64{hot: load}).SVG("c", width)
					pins := numbers(t, svg, `<circle cx="#" cy="#"`)
					band := numbers(t, svg, `"range fullest" x="#" y="#" width="#"`)[0]
					tickY := numbers(t, svg, `y="#" dy="0.32em" text-anchor="end">`+tick+`<`)[0][0]
					x, y := pins[0][0], pins[0][1]
					if len(pins) != 1 || x < band[0]-0.1 || x > band[0]+band[2]+0.1 || y != tickY {
						t.Errorf("width %d, %d nodes, slot %d: pins at %v, want one in the band %v at the height %g", width, nodes, hot, pins, band, tickY)
					}
					if label := fmt.Sprintf("{tag%d}</tspan> slot %[1]d, ", hot); !strings.Contains(svg, label) {
						t.Errorf("width %d: no label %s", width, label)
					}
					if strings.Contains(svg, "log scale") != (load == 1000) {
						t.Errorf("the legend is wrong on the scale for a load of %g", load)
					}
				}
			}
		}
	}
}

func TestColumnsKeepEverySlot(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	c := Slots{Loads: make([]float64, 1000)}
	for s := range c.Loads {
		c.Loads[s] = float64(random.IntN(1000))
	}
	columns := c.columns(100)
	peaks, sums := make([]float64, len(columns)), make([]float64, len(columns))
	for s, load := range c.Loads {
		peaks[s/16] = max(peaks[s/16], load)
		sums[s/16] += load
	}
	for i, column := range columns {
		if column.peak != peaks[i] || c.Loads[column.hottest] != peaks[i] || column.mean*float64(column.end-column.first) != sums[i] {
			t.Errorf("column %d is %+v, want the peak %g and the sum %g", i, column, peaks[i], sums[i])
		}
	}
}

// TestChanceMakesNoHotSlot hashes few and many equal keys at random.
func TestChanceMakesNoHotSlot(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for _, keys := range []int{500, 3000, 20_000, 300_000} {
		c := Slots{Loads: make([]float64, allSlots)}
		for range keys {
			c.Loads[random.IntN(allSlots)]++
		}
		if hot := c.hotSlots(c.columns(512)); len(hot) > 0 {
			t.Errorf("%d keys have the hot slots %v", keys, hot)
		}
	}
	only := Slots{Loads: make([]float64, allSlots)}
	only.Loads[7] = 1
	if hot := only.hotSlots(only.columns(512)); !slices.Equal(hot, []int{7}) {
		t.Errorf("the hot slots are %v, want the only one with a load", hot)
	}
}

func TestBarsOfNodesAreProportional(t *testing.T) {
	c := planted(2, nil)
	c.Nodes = []SlotOwner{{Load: 30, Before: 90, Fair: 25}, {Load: 70, Before: 10, Fair: 75}}
	c.Fullest = 0
	for planned, fair := range map[bool][2]float64{false: {50, 50}, true: {25, 75}} {
		c.Planned = planned
		svg := c.SVG("c", Wide)
		bars := numbers(t, svg, `<rect class="(?:load|fullest)" x="#" y="#" width="#"`)
		check := func(what string, length, want float64) {
			if got := 30 * length / bars[0][2]; math.Abs(got-want) > 0.3 {
				t.Errorf("planned = %v: %s shows %.1f, want %g", planned, what, got, want)
			}
		}
		check("the second bar", bars[1][2], 70)
		for i, line := range numbers(t, svg, `"fair" d="M# `) {
			check("the fair share", line[0]-bars[0][0], fair[i])
		}
		if planned {
			check("the bar before", numbers(t, svg, `"before" x="#" y="#" width="#"`)[0][2], 90)
		}
	}
}

func TestMovedSlotsAreMarked(t *testing.T) {
	c := planted(4, nil)
	c.OwnersBefore = slices.Clone(c.Owners)
	for s := allSlots / 2; s < allSlots*5/8; s++ {
		c.Owners[s] = 3
	}
	svg := c.SVG("c", Narrow)
	moved, plotWidth := numbers(t, svg, `"owner moved" x="#" y="#" width="#"`), Narrow-slotsLeft-2*edge
	if len(moved) != 1 || moved[0][0] != edge+slotsLeft+plotWidth/2 || math.Abs(moved[0][2]+1-plotWidth/8) > 0.1 {
		t.Errorf("the moved bands are %v, want the fifth eighth of the axis", moved)
	}
}

func TestDistinctParts(t *testing.T) {
	for names, want := range map[string]string{
		"127.0.0.1:7001,127.0.0.1:7002":   "7001,7002",
		"10.0.0.11:6379,10.0.0.21:6379":   "11,21",
		"dump-1.rdb,dump-10.rdb":          "1,10",
		"node 0,node 1":                   "0,1",
		"east.example:1,west.elsewhere:2": "east.example:1,west.elsewhere:2",
	} {
		if got := strings.Join(distinctParts(strings.Split(names, ","), ""), ","); got != want {
			t.Errorf("%s: got %s, want %s", names, got, want)
		}
	}
}
