package size

import (
	"strconv"

	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
)

// pictures returns the picture below the answer, if there is one.
func (r *Report) pictures() []human.Picture {
	if len(r.Sizes) == 0 {
		return nil
	}
	return []human.Picture{{Image: r.chart()}}
}

// chart shows how full the fullest node is, by the number of nodes.
func (r *Report) chart() plot.Curves {
	a := &r.Assumed
	c := plot.Curves{
		Title:       "The fullest node, by the size of the cluster",
		Description: "A cluster fits where each line is below its limit, which leaves the headroom.",
		X:           plot.Axis{Label: "nodes"},
		Y:           plot.Axis{Label: "share of a node", Zero: true, Top: 1, Format: percent},
		Lines:       []plot.Line{{Name: Memory}},
		Limits:      []plot.Rule{{At: 1 - a.Node.Reserve, Name: "limit of memory", Family: Memory}},
	}
	if a.Traffic != nil {
		c.Lines = append(c.Lines, plot.Line{Name: Requests})
		c.Limits = append(c.Limits, plot.Rule{At: 1 - a.Traffic.Reserve, Name: "limit of requests", Family: Requests})
	}
	for _, s := range r.Sizes {
		x := float64(s.Nodes)
		c.X.Ticks = append(c.X.Ticks, plot.Tick{At: x, Label: strconv.Itoa(s.Nodes)})
		c.Lines[0].Points = append(c.Lines[0].Points, plot.Point{X: x, Y: s.UsedBytes / a.Node.MemoryBytes})
		if a.Traffic != nil {
			c.Lines[1].Points = append(c.Lines[1].Points, plot.Point{X: x, Y: s.PerSec / a.Traffic.NodePerSec})
		}
	}
	if r.Nodes > 0 {
		c.Marks = []plot.Rule{{At: float64(r.Nodes), Name: human.Counted(r.Nodes, "node")}}
	}
	return c
}

func percent(share float64) string { return strconv.FormatFloat(100*share, 'f', 0, 64) + " %" }
