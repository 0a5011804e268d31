package plot

import (
	"encoding/xml"
	"errors"
	"io"
	"math"
	"strings"
	"testing"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/text/human"
)

func TestCurvesInATerminal(t *testing.T) {
	c := Curves{
		X:      Axis{Label: "depth", Log: true, Ticks: []Tick{{1, "1"}, {4, "4"}, {16, "16"}}},
		Y:      Axis{Zero: true},
		Lines:  []Line{{Name: "a", Points: []Point{{X: 1, Y: 0}, {X: 4, Y: 20}, {X: 16, Y: 40, Doubtful: true}}}},
		Limits: []Rule{{At: 30, Name: "limit"}},
		Marks:  []Rule{{At: 8, Name: "mark"}},
		Doubt:  "doubtful",
		Rows:   5,
	}
	want := `
40 ┤                     ┊   ···○
30 ┤╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌·······╌╌╌╌
20 ┤           ···●···   ┊
   │    ·······          ┊
 0 ┤●···                 ┊
   └┬─────────────┬─────────────┬
    1             4            16
                depth
  ● a  ○ doubtful  ╌ limit  ┊ mark`
	if got := "\n" + strings.Join(c.Text(human.Style{Width: 34}), "\n"); got != want {
		t.Errorf("got%s\nwant%s", got, want)
	}
}

// TestAwkwardCharts draws values that have no place on an axis, and names that
// are markup, control a terminal, or are too long.
func TestAwkwardCharts(t *testing.T) {
	name := "<script>\x1b[2J&\"" + strings.Repeat("长", 200)
	nan, inf := math.NaN(), math.Inf(1)
	var charts []human.Chart
	for _, points := range [][]Point{
		nil,
		{{X: 3, Y: 7, Low: 1, High: 9}},
		{{X: 0, Y: 0}, {X: 0, Y: 0}},
		{{X: 1, Y: nan}, {X: inf, Y: 1}, {X: 2, Y: -5, Low: -inf, High: inf}, {X: 1e12, Y: 1e-9, Low: 0, High: inf, Doubtful: true}},
	} {
		for _, log := range []bool{false, true} {
			rules := []Rule{{At: 2, Name: name}, {At: nan}, {At: 0}}
			charts = append(charts, Curves{
				Title: name, Band: name, Doubt: name, Limits: rules, Marks: rules,
				X: Axis{Label: name, Log: log}, Y: Axis{Label: name, Log: log},
				Lines: []Line{{Name: name, Points: points}, {Name: "b", Points: points, Shape: Dots}},
			}, Curves{X: Axis{Log: log, Ticks: []Tick{{3, name}}}, Lines: []Line{{Points: points, Shape: Bare}}})
		}
	}
	charts = append(charts, Bars{}, Bars{Title: name, Bars: []Bar{{Group: name, Name: name, Value: 5, Text: name}, {Group: "", Name: "b", Value: nan, Text: "none"}, {Group: "", Name: "c", Value: inf, Text: ""}}})
	nodes := []SlotOwner{{Name: name, Load: 5, Before: 5}, {Name: name + "b", Fair: 5}}
	charts = append(charts, Slots{}, Slots{Loads: []float64{0, 0}, Owners: []int{0, -1}, Nodes: make([]SlotOwner, 2)})
	for _, planned := range []bool{false, true} {
		charts = append(charts, Slots{
			Title: name, Finding: name, Cause: name, Nodes: nodes, Planned: planned,
			Loads: []float64{3, 0, 2}, Names: map[int]string{0: name, 2: name}, Owners: []int{0, -1, 1}, OwnersBefore: []int{1, 1, -1},
		})
	}
	for i, chart := range charts {
		for _, line := range chart.Text(human.Style{Width: 40}) {
			if displaywidth.String(line) > 40 || strings.Contains(line, "\x1b") {
				t.Errorf("chart %d has the line %q", i, line)
			}
		}
		svg := chart.SVG("c", 370)
		decoder := xml.NewDecoder(strings.NewReader(svg))
		var err error
		for err == nil {
			_, err = decoder.Token()
		}
		if !errors.Is(err, io.EOF) || strings.Contains(svg, "<script") || strings.Contains(svg, "NaN") || strings.Contains(svg, "%!") {
			t.Errorf("chart %d: %v in %s", i, err, svg)
		}
	}
}

func TestBarsAreProportional(t *testing.T) {
	lines := Bars{Bars: []Bar{{Group: "g", Name: "a", Value: 4, Text: "4"}, {Group: "g", Name: "b", Value: 1, Text: "1"}}}.Text(human.Style{Width: 47})
	if len(lines) != 3 || strings.Count(lines[1], "█") != 40 || strings.Count(lines[2], "█") != 10 {
		t.Errorf("want a group, and bars of 40 and 10:\n%s", strings.Join(lines, "\n"))
	}
}

// TestBarsMakeRoomForIntervals checks that an interval shortens the bars, but only up to a limit.
func TestBarsMakeRoomForIntervals(t *testing.T) {
	for high, want := range map[float64]float64{0: 1, 1250: 0.8, 9000: 1 / maxBarInterval} {
		c := Bars{Bars: []Bar{{Value: 500}, {Value: 1000, High: high}}}
		if short, long := c.share(c.Bars[0]), c.share(c.Bars[1]); long != want || short != want/2 {
			t.Errorf("with an interval up to %g, the bars take %g and %g; want %g for the longer", high, short, long, want)
		}
	}
}
