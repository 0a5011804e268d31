package trend

import (
	"cmp"
	"math"
	"slices"

	"slotbench/internal/app/experiment/trend/changes"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// MetricHistory is one metric of a series. Its lists have an element for each run.
type MetricHistory struct {
	Metric    string     `json:"metric"`
	Unit      gate.Unit  `json:"unit"`
	Higher    bool       `json:"higher_is_better"`
	Values    []*float64 `json:"values"` // null: not measured
	Baselines []*float64 `json:"levels"` // null: the value is left out, or 0
	// Spread gives the normal range of a batch: from baseline / Spread to
	// baseline × Spread. 0: too few batches.
	Spread float64 `json:"spread"`
	// LeftOut says why a value does not describe the target, or is "".
	LeftOut []string `json:"left_out"`
	// Latest is the median of the newest batch that has a usable value; null: none has.
	Latest *float64 `json:"latest"`
}

// metricHistory returns the values of a metric, without baselines.
func (s *Series) metricHistory(m *assess.Metric) MetricHistory {
	mh := MetricHistory{Metric: m.Name, Unit: m.Unit, Higher: m.Higher, Baselines: make([]*float64, len(s.Runs))}
	usualNoise := s.usualNoise()
	otherMethod := s.otherMethod(m)
	for i, rec := range s.records {
		f := s.assessed[i].WithUsualNoise(usualNoise).Figure(m.Name)
		mh.Values = append(mh.Values, tables.If(f.Known, f.Value))
		mh.LeftOut = append(mh.LeftOut, cmp.Or(otherMethod(rec), cmp.Or(f.Doubt(), &assess.Caveat{}).Text))
	}
	return mh
}

// assessUnder assesses the runs. Failed requests and lost messages spoil no figure if they are within the user's gates.
func (s *Series) assessUnder(gates []compare.Gate) {
	s.errorGates = lists.Where(gates, func(g compare.Gate) bool { return g.Less && !g.Relative && assess.LimitsErrors(g.Metric.Name) })
	lossGates := lists.Where(gates, func(g compare.Gate) bool { return g.Less && !g.Relative && assess.LimitsLostMessages(g.Metric.Name) })
	s.assessed = assess.All(s.records)
	for i, rec := range s.records {
		limits := assess.DecidingLimits(s.errorGates, func(g compare.Gate) string { return g.Metric.Name }, rec)
		if len(limits) > 0 && compare.Worst(compare.JudgeRun(limits, rec)) == gate.Held {
			s.assessed[i] = s.assessed[i].WithoutRequestErrors()
		}
		if len(lossGates) > 0 && compare.Worst(compare.JudgeRun(lossGates, rec)) == gate.Held {
			s.assessed[i] = s.assessed[i].WithoutLostMessages()
		}
	}
}

// usualNoise returns the Record.TakenShare up to which noise belongs to a machine that is
// never quiet. It returns 0 unless enough batches are about as quiet as the quietest run.
func (s *Series) usualNoise() float64 {
	const tolerance = 1.5
	shares := lists.Map(s.records, (*results.Record).TakenShare)
	usual := tolerance * slices.Min(shares)
	quiet := slices.DeleteFunc(slices.Clone(s.Batches), func(b Batch) bool { return slices.Min(shares[b.First:b.Last+1]) >= usual })
	if len(quiet) < changes.MinHistory {
		return 0
	}
	return usual
}

// usableRuns returns the runs of a batch that have a value which is not left out.
func (mh MetricHistory) usableRuns(b Batch) (runs []int) {
	for i := b.First; i <= b.Last; i++ {
		if mh.usable(i) {
			runs = append(runs, i)
		}
	}
	return runs
}

func (mh MetricHistory) usable(run int) bool { return mh.Values[run] != nil && mh.LeftOut[run] == "" }

// median returns the value of a batch, or NaN if it has no usable run.
func (mh MetricHistory) median(b Batch) float64 { return mh.medianOf(mh.usableRuns(b)) }

// medianOf returns the median of usable runs, or NaN if there are none.
func (mh MetricHistory) medianOf(runs []int) float64 {
	if len(runs) == 0 {
		return math.NaN()
	}
	return lists.Median(lists.Map(runs, func(i int) float64 { return *mh.Values[i] }))
}

// baseline returns the baseline at a batch, or nil.
func (mh MetricHistory) baseline(b Batch) *float64 {
	if runs := mh.usableRuns(b); len(runs) > 0 {
		return mh.Baselines[runs[0]]
	}
	return nil
}

// whyNoMedian says why the values of a batch are left out. It returns "" if one is
// usable, or if the batch has none.
func (mh MetricHistory) whyNoMedian(b Batch) string {
	if len(mh.usableRuns(b)) > 0 {
		return ""
	}
	for i := b.Last; i >= b.First; i-- {
		if mh.Values[i] != nil {
			return mh.LeftOut[i]
		}
	}
	return ""
}

// worseSign returns 1 if a higher value is worse, and otherwise -1.
func (mh MetricHistory) worseSign() float64 {
	if mh.Higher {
		return -1
	}
	return 1
}

func (mh MetricHistory) text(value float64) string { return gate.Format(value, mh.Unit) }

// usableBatches returns the batches that have a value of a metric.
func (s *Series) usableBatches(mh MetricHistory) []Batch {
	return slices.DeleteFunc(slices.Clone(s.Batches), func(b Batch) bool { return len(mh.usableRuns(b)) == 0 })
}

// countedBatches returns the batches that have a value of any metric.
func (s *Series) countedBatches() []Batch {
	return slices.DeleteFunc(slices.Clone(s.Batches), func(b Batch) bool {
		return !slices.ContainsFunc(s.Metrics, func(mh MetricHistory) bool { return len(mh.usableRuns(b)) > 0 })
	})
}
