package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

// slotLayers returns the figures that the record has for each slot, the
// operations first.
func slotLayers(rec *results.Record) []plot.Layer {
	var all []plot.Layer
	add := func(name, unit string, values []float64) {
		if slices.ContainsFunc(values, func(v float64) bool { return v > 0 }) { // leave out a layer without any value
			all = append(all, plot.Layer{Name: name, Unit: unit, Values: values})
		}
	}
	add("operations", "", floats(rec.Skew.Slots))
	if by := rec.BySlot; by != nil {
		add("keys", "", floats(by.Keys))
		add("bytes", "B", floats(by.Bytes))
		add("mean response", "µs", by.MeanUS)
		add("p99 response", "µs", by.P99US)
		add("longest response", "µs", by.MaxUS)
	}
	return all
}

func floats(counts []int64) []float64 {
	return lists.Map(counts, func(n int64) float64 { return float64(n) })
}

// slotMap returns the map of slots, or nil if the record has
// no figures by slot.
func slotMap(rec *results.Record) []human.Picture {
	n := len(rec.Skew.Slots)
	layers := slotLayers(rec)
	if n == 0 || len(layers) == 0 {
		return nil
	}
	v := plot.NewSlotMap(n, layers)
	v.Title = "Operations by slot"
	v.Description = strings.TrimSpace(fmt.Sprintf("%d slots, row by row from slot 0. %s", n, skewText(rec.Skew)))
	start, end := owners(rec, n, true), owners(rec, n, false)
	for i, node := range rec.Nodes {
		v.Nodes = append(v.Nodes, human.Clean(node.Addr))
		for _, r := range node.Ranges {
			v.Owned = append(v.Owned, [3]int{r[0], r[1], i})
		}
	}
	for s := range n {
		if start[s] == end[s] || start[s] < 0 || end[s] < 0 {
			continue
		}
		if last := len(v.Moved) - 1; last >= 0 && v.Moved[last][1] == s-1 {
			v.Moved[last][1] = s
			continue
		}
		v.Moved = append(v.Moved, [2]int{s, s})
	}
	return picture("slots", v, slotFacts(rec, layers, end), hottestTable(layers, rec, end))
}

// owners returns the index of each slot's owner, at the start or at the end of
// the run. The index is -1 if the owner is unknown.
func owners(rec *results.Record, slots int, start bool) []int {
	all := slices.Repeat([]int{-1}, slots)
	for i, node := range rec.Nodes {
		ranges := node.Ranges
		if start {
			ranges = node.RangesStart
		}
		for _, r := range ranges {
			for s := max(0, r[0]); s <= min(r[1], slots-1); s++ {
				all[s] = i
			}
		}
	}
	return all
}

// slotFacts summarises the map as a table with one row per node: how many slots
// the node owns, how many of them are in use, and its top slot in each layer.
func slotFacts(rec *results.Record, layers []plot.Layer, owner []int) *human.Table {
	t := human.NewTable("node", "slots", "slots in use")
	for _, l := range layers {
		t.Columns = append(t.Columns, human.Column{Head: "largest by " + l.Name})
	}
	for _, i := range busiestNodes(rec.Nodes, maxSlotNodes) {
		node := rec.Nodes[i]
		owned, used := 0, 0
		largest := slices.Repeat([]int{-1}, len(layers))
		for s, o := range owner {
			if o != i {
				continue
			}
			owned++
			if layers[0].Values[s] > 0 {
				used++
			}
			for l := range layers {
				if len(layers[l].Values) > s && (largest[l] < 0 || layers[l].Values[s] > layers[l].Values[largest[l]]) {
					largest[l] = s
				}
			}
		}
		row := []string{human.Clean(node.Addr), human.Count(owned), human.Count(used)}
		for l, s := range largest {
			row = append(row, slotValue(layers[l], s))
		}
		t.Add(row...)
	}
	return t
}

// Limits on how many nodes and slots the tables beside the map show.
const (
	maxSlotNodes = 100
	maxTopSlots  = 20
)

func slotValue(l plot.Layer, s int) string {
	if s < 0 {
		return human.None
	}
	return fmt.Sprintf("%s (slot %d)", l.Text(l.Values[s]), s)
}

// hottestTable returns a table of the slots with the most operations, with all
// their known figures.
func hottestTable(layers []plot.Layer, rec *results.Record, owner []int) *human.Table {
	t := human.NewTable("slot", "node").Texts(1).Numbers(0)
	for _, l := range layers {
		t.Columns = append(t.Columns, human.Column{Head: l.Name})
	}
	for _, s := range largestFirst(layers[0].Values, maxTopSlots) {
		where := human.None
		if o := owner[s]; o >= 0 {
			where = human.Clean(rec.Nodes[o].Addr)
		}
		row := []string{strconv.Itoa(s), where}
		for _, l := range layers {
			if s < len(l.Values) {
				row = append(row, l.Text(l.Values[s]))
			} else {
				row = append(row, human.None)
			}
		}
		t.Add(row...)
	}
	return t
}

// largestFirst returns the indices of the n largest values above 0. Equal
// values stay in their order.
func largestFirst(values []float64, n int) []int {
	var top []int
	for i, v := range values {
		if v > 0 {
			top = append(top, i)
		}
	}
	slices.SortStableFunc(top, func(a, b int) int { return cmp.Compare(values[b], values[a]) })
	return top[:min(len(top), n)]
}
