package compare

import (
	"errors"
	"math"

	"slotbench/internal/base/dist"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/combine"
)

// Pooled is a metric of all requests of several runs together. It is for rounds:
// a number of them that was fixed in advance, in each of which every system has
// one run. A rare stall thus counts as it would in one long run.
//
// Its intervals come from the jackknife, which leaves out one round at a time, on
// a logarithmic scale and with Student's t.
type Pooled struct {
	Value   float64
	without []float64 // logarithm of the value without each run
}

// Pool returns a metric of the runs, which are in the order of their rounds. It
// returns an error unless every run has a value.
func Pool(m *assess.Metric, runs []*results.Record) (*Pooled, error) {
	if len(runs) == 0 {
		return nil, errors.New("there is no run")
	}
	for _, run := range runs {
		if _, ok := m.Value(run); !ok {
			return nil, errors.New(m.Explained("a run has no "+m.Title, run))
		}
	}
	value, err := poolOf(m, runs)
	if err != nil {
		return nil, err
	}
	times := combine.Once(len(runs))
	p := &Pooled{Value: value(times)}
	if math.IsNaN(p.Value) || math.IsInf(p.Value, 0) {
		return nil, errors.New("the runs have no " + m.Title)
	}
	for i := range times {
		times[i] = 0
		p.without = append(p.without, math.Log(value(times)))
		times[i] = 1
	}
	return p, nil
}

// Interval returns the interval of the value. It returns nil for fewer than
// MinRuns runs, or if the value is 0 without one of them.
func (p *Pooled) Interval() *gate.Interval { return jackknife(p.Value, p.without, 1) }

// Over returns the interval of p's value divided by that of base, which has the
// same rounds. What slows both in a round cancels out. If the caller chooses among
// several comparisons, the interval is wide enough for all of them to hold together
// (Bonferroni). Over returns nil where Interval does.
func (p *Pooled) Over(base *Pooled, comparisons int) *gate.Interval {
	if len(p.without) != len(base.without) {
		return nil
	}
	ratios := make([]float64, len(p.without))
	for i := range ratios {
		ratios[i] = p.without[i] - base.without[i]
	}
	return jackknife(p.Value/base.Value, ratios, comparisons)
}

func jackknife(value float64, logsWithout []float64, comparisons int) *gate.Interval {
	if len(logsWithout) < MinRuns {
		return nil
	}
	n := float64(len(logsWithout))
	standardError := dist.StdDev(logsWithout) * (n - 1) / math.Sqrt(n)
	t := dist.Student(n - 1).Quantile(1 - (1-Confidence)/2/float64(max(1, comparisons)))
	factor := math.Exp(t * standardError)
	if high := value * factor; !(value > 0) || math.IsNaN(high) || math.IsInf(high, 0) {
		return nil
	}
	return &gate.Interval{Low: value / factor, High: value * factor}
}
