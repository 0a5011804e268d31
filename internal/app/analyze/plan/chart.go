package plan

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
)

// slotChart returns the part of the chart that no plan changes: the slots with their load
// by a measure, and their owners before.
func (r *Report) slotChart(s *keyset.Summary, m Measure, loads []float64) plot.Slots {
	c := plot.Slots{
		Title:        "Slots and nodes by " + r.title(m.String()) + ", before and after",
		Measure:      m.String(),
		InBytes:      m == Bytes,
		Loads:        loads,
		OwnersBefore: report.SlotOwners(r.before),
		Guessed:      r.SlotsGuessed,
		Planned:      true,
	}
	if m != Slots {
		c.Names = report.SlotNames(s, keyset.Measure(m), loads)
	}
	return c
}

// picturesSection shows a chart for each balanced measure, in the media that have pictures.
func (r *Report) picturesSection() (s human.Section) {
	for _, c := range r.charts {
		m := Measure(slices.Index(MeasureNames, c.Measure))
		c.Owners = report.SlotOwners(r.after)
		if slices.Equal(c.Owners, c.OwnersBefore) {
			c.OwnersBefore = nil
		}
		for i, n := range r.Nodes {
			before := [...]float64{Keys: n.KeysBefore, Bytes: n.BytesBefore, Ops: n.OpsBefore, Slots: float64(n.SlotsBefore)}
			after := [...]float64{Keys: n.KeysAfter, Bytes: n.BytesAfter, Ops: n.OpsAfter, Slots: float64(n.SlotsAfter)}
			c.Nodes = append(c.Nodes, plot.SlotOwner{Name: report.NodeLabel(n.Addr+n.File, n.Node), Before: before[m], Load: after[m], Fair: r.targets[m][i]})
		}
		var skew float64
		if c.Fullest, skew = fullestBefore(c.Nodes); skew == 0 {
			continue // there is no load
		}
		n := c.Nodes[c.Fullest]
		c.Finding = fmt.Sprintf("The fullest is %s, with %s × its fair share before the plan, and %s after it.", n.Name, human.Ratio(skew), human.Ratio(n.Load/n.Fair))
		if math.IsInf(skew, 1) {
			c.Finding = fmt.Sprintf("The plan is to empty %s.", n.Name)
		}
		s.Pictures = append(s.Pictures, human.Picture{Name: "slots-by-" + c.Measure, Image: c})
	}
	return s
}

// fullestBefore returns the node that is furthest above its fair share before the plan, and
// by which factor. That is infinite for a node that leaves.
func fullestBefore(nodes []plot.SlotOwner) (fullest int, skew float64) {
	for i, n := range nodes {
		if over := n.Before / n.Fair; over > skew {
			fullest, skew = i, over
		}
	}
	return fullest, skew
}
