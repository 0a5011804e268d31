package keys

import (
	"fmt"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
)

// measureTitles holds the name of each keyset.Measure at the beginning of a title.
var measureTitles = [...]string{keyset.Keys: "Keys", keyset.Bytes: "Bytes", keyset.Ops: "Operations"}

// slotCharts returns a chart for each measure that has any load, the focus first.
func (r *Report) slotCharts(s *keyset.Summary, owners *slot.Topology, bySlot [3][]uint64) (charts []plot.Slots) {
	for _, skew := range r.Skew.known() {
		if skew.MaxOverMean == 0 {
			continue
		}
		m := skew.measure
		c := plot.Slots{
			Title:   measureTitles[m] + " by slot",
			Measure: skew.by,
			InBytes: m == keyset.Bytes,
			Loads:   lists.Map(bySlot[m], func(load uint64) float64 { return float64(load) }),
			Owners:  report.SlotOwners(owners),
			Guessed: r.SlotsGuessed,
			Fullest: skew.Fullest,
			Nodes: lists.Map(r.Nodes, func(n nodeReport) plot.SlotOwner {
				return plot.SlotOwner{Name: report.NodeLabel(n.Addr+n.File, n.Node), Load: float64(m.Of(n.Keys, n.Bytes, n.Ops))}
			}),
		}
		if m == keyset.Ops && s.OpsAreMicros {
			c.Title = "CPU microseconds by slot"
		}
		c.Names = report.SlotNames(s, m, c.Loads)
		if a := r.attributionBy(m); a != nil {
			c.Cause = a.causeCell().Text
		}
		c.Finding = r.finding(&c, skew.MaxOverMean)
		if m == r.focus {
			charts = slices.Insert(charts, 0, c)
		} else {
			charts = append(charts, c)
		}
	}
	return charts
}

// finding returns the sentence that heads a chart.
func (r *Report) finding(c *plot.Slots, skew float64) string {
	if !r.hasSkew(r.ownSize()) {
		return "The input covers too few nodes for a slot skew."
	}
	if len(c.Nodes) < 2 {
		return fmt.Sprintf("One node has all the %s.", c.Measure)
	}
	nodes := "node"
	if r.Assumed {
		nodes = "assumed node"
	}
	text := fmt.Sprintf("The fullest of %s is %s, with %s × the mean.", human.Counted(len(c.Nodes), nodes), c.Nodes[c.Fullest].Name, human.Ratio(skew))
	if c.Cause != "" {
		text += " Cause: " + c.Cause + "."
	}
	return text
}

// picturesSection shows all charts, in the media that have pictures.
func (r *Report) picturesSection() human.Section {
	return human.Section{Pictures: lists.Map(r.charts, func(c plot.Slots) human.Picture {
		return human.Picture{Name: "slots-by-" + c.Measure, Image: c}
	})}
}

// barsSection shows the nodes of the first chart, on a terminal.
func (r *Report) barsSection() human.Section {
	if len(r.Nodes) < 2 || len(r.charts) == 0 {
		return human.Section{}
	}
	c := r.charts[0]
	c.Title = "Balance of the nodes"
	if r.Assumed {
		c.Title = fmt.Sprintf("Balance of %d assumed nodes (--nodes, --topology)", len(r.Nodes))
	}
	s := human.Section{Only: human.OnTerminal, Title: c.Title, Charts: []human.Chart{c}}
	// The question may be another: sizes, what fills one server, or the skew of real servers.
	if len(r.ByNodes) > 0 || (r.supposed && r.focus == keyset.Bytes && !r.focusOnly) || (r.serversLead() && !r.nodesGiven) {
		s.Role = human.Detail
	}
	return s
}
