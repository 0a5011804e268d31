package sweep

import (
	"fmt"
	"slices"

	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// This file holds what only a sweep of throughput by --cores has. Its measure is the ideal line,
// on which throughput grows in proportion to the cores, from the first point on.

const cores = "cores"

func (r *Result) scales() bool { return r.Varied[0].Name == cores && r.Metric == throughput }

// The values of Curve.StoppedBy.
const (
	stoppedByServer  = "server"
	stoppedByLoadgen = "loadgen"
	stoppedByKeys    = "keys"
)

// stoppedBy returns Curve.StoppedBy. Where both the keys and the server cost efficiency, it names the
// one that costs more: in the last step if that brought no gain, and otherwise over the whole curve.
func (r *Result) stoppedBy(c *Curve) string {
	if r.Rounds < compare.MinRuns {
		return ""
	}
	for _, p := range slices.Backward(c.Points) {
		if p.speaks() {
			break
		}
		if p.doubt == assess.ByLoadgen {
			return stoppedByLoadgen
		}
	}
	server := stretch{c.where((*Point).speaks), r.Varied[0]}
	n := len(server.points)
	if n < 2 || !server.points[n-1].byServer {
		return ""
	}
	from, last, stopped := server.points[0], server.points[n-1], server.hasStopped()
	if stopped {
		from = server.points[n-2]
	}
	efficiency := last.primary.Value / from.primary.Value * float64(from.sample.Config.Cores) / float64(last.sample.Config.Cores)
	keys := last.keysAllow(from)
	switch {
	case keys < 1 && keys <= efficiency/keys && (stopped || max(keys, efficiency) < 1-levelWithin):
		return stoppedByKeys
	case stopped:
		return stoppedByServer
	}
	return ""
}

// scalingText gives the efficiency at the end of a curve, and says what stopped it.
func (r *Result) scalingText(c *Curve) (text string) {
	if !r.scales() {
		return ""
	}
	last := new(Point)
	if points := c.where((*Point).speaks); len(points) > 0 {
		last = points[len(points)-1]
	}
	if last.Efficiency != nil && c.Points[0].speaks() {
		text = fmt.Sprintf(" Its efficiency at cores %s is %s", last.Value, last.Efficiency.text(wholePercent))
		if allowed := last.CeilingEfficiency; allowed != nil && *allowed < 1-levelWithin {
			text += ", and slot skew limits it to " + wholePercent(*allowed)
		}
		text += "."
	}
	switch c.StoppedBy {
	case stoppedByLoadgen:
		text += " loadgen stopped the curve, not the server: give it more CPUs, or a --pipeline."
	case stoppedByKeys:
		text += fmt.Sprintf(" The keys stopped the curve, not the server or loadgen: at cores %s, the slot skew is %s."+
			" With -w uniform, only the server counts.", last.Value, last.figure(skew))
	case stoppedByServer:
		text += " The server stopped the curve, not loadgen or the keys"
		if used := last.figure(cpusUsed); used.Known {
			text += fmt.Sprintf(": it used %.1f of its %s CPUs", used.Value, last.Value)
		}
		text += "."
	}
	return text
}

// hasStopped reports whether the runs show that the last step brought no gain that matters.
func (s stretch) hasStopped() bool {
	step := s.ratio(len(s.points)-2, len(s.points)-1)
	return step.sign() <= 0 && step != nil && step.Interval != nil && step.Interval.High-1 <= levelWithin
}

func wholePercent(share float64) string { return fmt.Sprintf("%.0f %%", 100*share) }

// efficiencyCell returns the efficiency of a point, in brackets unless it is the server's own.
func (r *Result) efficiencyCell(c *Curve, i int) string {
	text, base := c.Points[i].Efficiency.text(human.Percent), max(0, i-1)
	if r.scales() {
		text, base = c.Points[i].Efficiency.text(wholePercent), 0
	}
	if text != "" && (c.Points[i].doubt != "" || c.Points[base].doubt != "") {
		return "(" + text + ")"
	}
	return text
}

// withIdeal adds the ideal line and the keys' ceiling of each curve that has them.
func (r *Result) withIdeal(chart plot.Curves) plot.Curves {
	xs := r.Varied[0].numbers()
	chart.X.Log, chart.Y.Log = false, false // or the line would bend
	for i, c := range r.Curves {
		line := &chart.Lines[i]
		line.Family, line.Kind = c.Name, "measured"
		if !c.hasIdeal() {
			continue
		}
		ideal := plot.Line{Name: c.Name + ", ideal", Family: c.Name, Kind: "ideal", Shape: plot.Bare}
		ceiling := plot.Line{Name: c.Name + ", keys' ceiling", Family: c.Name, Kind: "keys' ceiling", Shape: plot.Bare}
		for k, p := range c.Points {
			y := c.Points[0].primary.Value * xs[k] / xs[0]
			ideal.Add(xs[k], y)
			if p.Ceiling != nil {
				ceiling.Add(xs[k], *p.Ceiling)
			} else if p.usable > 0 { // a single node, where the two lines meet
				ceiling.Add(xs[k], y)
			}
		}
		chart.Lines = append(chart.Lines, ideal)
		if slices.ContainsFunc(c.Points[1:], func(p Point) bool { return p.Ceiling != nil }) {
			chart.Lines = append(chart.Lines, ceiling)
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
