package sweep

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results/assess"
)

// This file holds what only a sweep of throughput by --cores has. Its measure is the ideal line,
// on which throughput grows in proportion to the cores, from the first point on.

const cores = "cores"

func (r *Result) scales() bool { return r.Varied[0].Name == cores && r.Metric == throughput }

// scalingText gives the efficiency at the end of a curve, and says what stopped it.
func (r *Result) scalingText(c *Curve) (text string) {
	if !r.scales() {
		return ""
	}
	server := stretch{c.where((*Point).speaks), r.Varied[0]}
	var last *Point
	if len(server.points) > 0 {
		last = server.points[len(server.points)-1]
	}
	if last != nil && last.Efficiency != nil && c.Points[0].speaks() {
		text = fmt.Sprintf(" Its efficiency at cores %s is %s.", last.Value, efficiencyText(last.Efficiency))
	}
	later := c.Points
	if last != nil {
		later = later[slices.IndexFunc(later, func(p Point) bool { return p.Value == last.Value })+1:]
	}
	switch {
	case slices.ContainsFunc(later, func(p Point) bool { return p.doubt == assess.ByLoadgen }):
		return text + " loadgen stopped the curve, not the server: give it more CPUs, or a --pipeline."
	case len(server.points) < 2 || !last.byServer || !server.hasStopped():
		return text
	case last.use == nil:
		return text + " The server stopped the curve, not loadgen."
	}
	return text + fmt.Sprintf(" The server stopped the curve, not loadgen: it used %.1f of its %s CPUs.", last.use.CPUs, last.Value)
}

// hasStopped reports whether the runs show that the last step brought no gain that matters.
func (s stretch) hasStopped() bool {
	step := s.ratio(len(s.points)-2, len(s.points)-1)
	return step.sign() <= 0 && step != nil && step.Interval != nil && step.Interval.High-1 <= levelWithin
}

func efficiencyText(e *Estimate) string {
	return e.text(func(share float64) string { return fmt.Sprintf("%.0f %%", 100*share) })
}

// efficiencyCell returns the efficiency of a point, in brackets unless it is the server's own.
func (r *Result) efficiencyCell(c *Curve, i int) string {
	text, base := c.Points[i].Efficiency.text(human.Percent), max(0, i-1)
	if r.scales() {
		text, base = efficiencyText(c.Points[i].Efficiency), 0
	}
	if text != "" && (c.Points[i].doubt != "" || c.Points[base].doubt != "") {
		return "(" + text + ")"
	}
	return text
}

// withIdeal adds the ideal line of each curve whose first point had its cores to itself.
func (r *Result) withIdeal(chart plot.Curves) plot.Curves {
	xs := r.Varied[0].numbers()
	chart.X.Log, chart.Y.Log = false, false // or the line would bend
	for i, c := range r.Curves {
		line := &chart.Lines[i]
		line.Family, line.Kind = c.Name, "measured"
		if first := line.Points[0].Y; !math.IsNaN(first) && c.Points[0].doubt != assess.ByShared {
			ideal := plot.Line{Name: c.Name + ", ideal", Family: c.Name, Kind: "ideal", Shape: plot.Bare}
			for _, x := range xs {
				ideal.Add(x, first*x/xs[0])
			}
			chart.Lines = append(chart.Lines, ideal)
		}
	}
	return chart
}

// smtNote says that the second CPU of the servers was no second core, or returns "".
func (r *Result) smtNote() string {
	if m := r.sample.Environment.Machine; m == nil || len(m.Cores) == 0 || len(m.Cores[0].CPUs) < 2 {
		return ""
	}
	return "cores counts CPUs; here two are SMT siblings of one core, so 2 cannot double 1"
}
