package compare

import (
	"cmp"

	"slotbench/results/assess"
)

// Rounds holds the runs of one point of a sweep, in the order of their rounds. It concludes about
// two points by the rules that a Comparison has for its primary metric. Only the interval is another:
// that of Pooled.Over, in which whatever slows both points in a round cancels out.
type Rounds struct {
	*Pooled
	metric  *assess.Metric
	summary Summary
}

// NewRounds returns the rounds of a side. It returns an error unless every run has a value of the metric.
func NewRounds(m *assess.Metric, side Side) (*Rounds, error) {
	runs := records(side.Runs)
	pooled, err := Pool(m, runs)
	if err != nil {
		return nil, err
	}
	s := Summary{Name: side.Name, Runs: len(runs), Verdicts: map[string]int{}, runs: side.Runs, assessed: assessUnder(nil, runs...)}
	for _, rec := range runs {
		s.Verdicts[rec.Verdict.Status]++
	}
	values, _, _ := s.logs(m)
	kind := s.assessed.Figure(m.Name, pooled.Value).Kind
	s.Figures = []Figure{{Metric: m.Name, Unit: m.Unit, Center: pooled.Value, Values: values, Kind: kind, LowerBound: kind == assess.AtLeast}}
	return &Rounds{Pooled: pooled, metric: m, summary: s}, nil
}

// OfWholeSetup returns the rounds as a measure of the servers, the load generator and the machine
// together. What limited or delayed them is then part of the result, and no reason for doubt.
func (r *Rounds) OfWholeSetup() *Rounds {
	whole := *r
	whole.summary.ofWholeSetup = true
	return &whole
}

// Against returns the change from base, which has the same rounds. The caller chooses among the
// given number of comparisons, so the interval is wide enough for all of them to hold together.
func (r *Rounds) Against(base *Rounds, comparisons int) Change {
	change, isTestable := untestedChange(&base.summary, &r.summary, r.metric, true)
	change.Primary = true
	if !isTestable {
		change.conclude(r.metric, "") // a fall to 0 needs no test
		return change
	}
	if change.Interval = r.Over(base.Pooled, comparisons); change.Interval == nil {
		change.Outcome = TooFew
		return change
	}
	change.tooFew = whyTooFew(&base.summary, &r.summary, r.metric, true)
	spoiled := cmp.Or(base.summary.noClaim(), r.summary.noClaim())
	change.conclude(r.metric, spoiled)
	change.Note = cmp.Or(spoiled, change.Note)
	return change
}
