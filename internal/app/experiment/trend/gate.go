package trend

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/app/experiment/trend/changes"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// judge applies the gates to the newest batch of each current series.
func (h *History) judge(gates []compare.Gate) {
	h.Gates = []gate.Result{}
	unreadable := lists.Find(h.Unreadable, func(u *Unreadable) bool { return !u.Older })
	for i := range h.Series {
		s := &h.Series[i]
		if !s.Current {
			continue
		}
		anyValid := slices.ContainsFunc(s.assessed[s.newestBatch().First:], (*assess.Assessment).IsSound)
		for _, g := range gates {
			isMeant := func(other Series) bool { return other.Current && hasPart(other.records, g) && !s.succeeds(&other) }
			if !hasPart(s.records, g) && slices.ContainsFunc(h.Series, isMeant) { // as in a suite
				continue
			}
			r := s.judge(g)
			if why := s.whyAmbiguous(g, r.Outcome); why != "" {
				r = gate.Overrule(r, why)
				r.Value = nil
				r.LowerBound = false
			}
			if len(h.Series) > 1 {
				r.Side = s.Name
			}
			veto := s.whyNoPass(g.Metric)
			if unreadable != nil {
				veto = unreadable.Path + " cannot be read, and may be the newest run; remove it if it is not"
			}
			if veto != "" && r.Outcome != gate.Broken {
				r = gate.Overrule(r, veto)
			}
			h.Unfit = h.Unfit || veto != "" || (!anyValid && r.Outcome != gate.Held && !s.lostBaseline(g.Metric, r))
			h.Gates = append(h.Gates, r)
		}
	}
}

// succeeds reports whether the series began after another one of a workload with the same name, which was then edited.
func (s *Series) succeeds(other *Series) bool {
	return s.records[0].Name == other.records[0].Name && s.Runs[0].Started.After(other.newest().Started)
}

// hasPart reports whether any run has the phase, command or iteration that a gate may name.
func hasPart(runs []*results.Record, g compare.Gate) bool {
	m := g.Metric
	return slices.ContainsFunc(runs, func(rec *results.Record) bool { return assess.PartsOf(rec).Has(m) })
}

// whyNoPass names a run of the newest batch in which the target may be worse than it looked,
// or returns "". Leaving such a run out would let the target pass on its better runs.
func (s *Series) whyNoPass(m *assess.Metric) string {
	for i := s.newestBatch().First; i < len(s.Runs); i++ {
		f := s.assessed[i].Figure(m.Name)
		for _, c := range f.Caveats {
			if s.records[i].Partial == "" && c.IsOwn() && !c.Minor && f.MayBeWorse(c) {
				return s.Runs[i].Path + ": " + c.Text
			}
		}
	}
	return ""
}

func (s *Series) judge(g compare.Gate) gate.Result {
	if g.Relative {
		return s.judgeChange(g)
	}
	return s.judgeValue(g)
}

// judgeValue applies an absolute gate to each run of the newest batch. Most of the runs
// that decide it must break it. For a share, a count or a worst case, one is enough.
func (s *Series) judgeValue(g compare.Gate) gate.Result {
	batch := s.records[s.newestBatch().First:]
	all := lists.Map(batch, func(rec *results.Record) gate.Result {
		return compare.JudgeRepetition(append([]compare.Gate{g}, s.errorGates...), rec, batch)[0]
	})
	decided := slices.DeleteFunc(slices.Clone(all), func(r gate.Result) bool { return r.Outcome == gate.CannotTell })
	if len(decided) == 0 {
		return all[len(all)-1]
	}
	slices.SortFunc(decided, func(a, b gate.Result) int { return cmp.Compare(worseSign(g)**a.Value, worseSign(g)**b.Value) })
	typical, worst := decided[(len(decided)-1)/2], decided[len(decided)-1]
	if g.Metric.Longest {
		undecided := lists.Find(all, func(r *gate.Result) bool { return r.Outcome == gate.CannotTell })
		if undecided != nil && worst.Outcome == gate.Held {
			return *undecided
		}
		return worst
	}
	if typical.Outcome == worst.Outcome {
		return typical
	}
	held := slices.IndexFunc(decided, func(r gate.Result) bool { return r.Outcome == gate.Broken })
	worst.Why = fmt.Sprintf("beyond the limit in %d of %d runs", len(decided)-held, len(decided))
	if worst.Unit != gate.Share && worst.Unit != gate.Count {
		return gate.Overrule(worst, worst.Why)
	}
	return worst
}

// worseSign returns 1 if a gate limits how high a value is, and otherwise -1.
func worseSign(g compare.Gate) float64 {
	if g.Less {
		return 1
	}
	return -1
}

// judgeChange applies a relative gate to the change of the newest batch from the baseline.
//
// The gate holds if the batch is within the limit. A batch beyond the limit breaks it only
// if neither the scatter of the earlier batches nor the batch's own noise explains it.
// However low the limit, chance therefore breaks it no more often than a batch leaves its
// normal range on that side.
func (s *Series) judgeChange(g compare.Gate) gate.Result {
	plain := gate.Gate{Text: g.Text, Metric: g.Metric.Name, Less: g.Less, Strict: g.Strict, Relative: true, Limit: g.Limit}
	mh := s.metricHistory(g.Metric)
	value, delayed := s.newestValue(g, mh)
	if math.IsNaN(value) {
		return plain.Judge(gate.Missing(cmp.Or(mh.whyNoMedian(s.newestBatch()), "the newest run did not measure it")))
	}
	earlier := s.baselineBatches(mh)
	expected, known := changes.Expect(lists.Map(earlier, mh.median), g.Less)
	if !known {
		return plain.Judge(gate.Missing(s.whyNoBaseline(mh)))
	}
	ratio := value / expected.Baseline
	reading := gate.Reading{Value: new(ratio - 1)}
	reading.Detail = fmt.Sprintf("against %s, the baseline of %s from %s", mh.text(expected.Baseline), s.counted(expected.Count),
		s.calendar().span(earlier[expected.From].First, earlier[expected.To].First, "to"))

	// In the direction of worse: by how much the batch, the limit and chance differ from the baseline.
	sign := worseSign(g)
	worse, limit, chance := sign*math.Log(ratio), sign*math.Log1p(g.Limit), math.Log(expected.Spread)
	breaking := max(limit, chance+min(limit, 0)) // a gate that demands an improvement is broken by its absence
	scatter := fmt.Sprintf("single %s scatter up to %s", s.plural(), human.Change(math.Expm1(sign*chance)))
	reading.Add(gate.NoPass(s.whyWorseRuns(mh, sign, expected.Baseline, limit, chance)))
	reading.Add(gate.NoPass(g.Metric.WhyNoPass(s.records[s.newestBatch().First:]...)))
	if worse <= breaking {
		reading.Add(gate.NoFail(scatter + ", so this may be chance"))
	}
	if delayed.Known && worse-math.Log(delayed.Leeway()) <= breaking {
		reading.Add(gate.NoFail(delayed.Why + ", which may explain the change"))
	}
	r := plain.Judge(reading)
	r.Interval = &gate.Interval{Low: ratio/expected.Spread - 1, High: ratio*expected.Spread - 1}
	if r.Outcome == gate.Held && limit > 0 && chance > limit {
		r.Why += "; " + scatter + ", so a smaller regression can pass"
	}
	return r
}

// whyWorseRuns names runs of the newest batch that its median hides, or returns "".
func (s *Series) whyWorseRuns(mh MetricHistory, sign, baseline, limit, chance float64) string {
	if run, found := s.newOutlier(mh, sign, baseline, limit); found {
		return fmt.Sprintf("%s has %s, far worse than any earlier run", s.Runs[run].Path, mh.text(*mh.Values[run]))
	}
	// A run against a target of its own may be the only run of its system.
	ownTargets := s.records[s.newestBatch().First].Config.Target != s.records[len(s.records)-1].Config.Target
	switch runs := s.worsePart(mh, sign, baseline, max(limit, chance), ownTargets); {
	case len(runs) == 0:
		return ""
	case ownTargets:
		return s.partText(mh, runs) + ", and the runs' systems differ: " + labelAdvice
	default:
		return s.partText(mh, runs)
	}
}

// newestValue returns the value of the newest batch, or NaN. If all of its runs are left out, it
// returns the best figure that the target has at least reached.
func (s *Series) newestValue(g compare.Gate, mh MetricHistory) (value float64, best assess.Figure) {
	value = mh.median(s.newestBatch())
	if !math.IsNaN(value) || g.Less == mh.Higher {
		return value, best
	}
	for _, a := range s.assessed[s.newestBatch().First:] {
		f := a.Figure(g.Metric.Name).Only(func(c assess.Caveat) bool { return !c.Minor })
		if f.Doubt() != nil && !slices.ContainsFunc(f.Caveats, f.MayBeWorse) && (!best.Known || (f.Value < value) == g.Less) {
			value, best = f.Value, f
		}
	}
	return value, best
}

// baselineBatches returns the batches that the newest one is compared with. If there are
// enough before its session, the others are not among them, so that a regression cannot
// become its own baseline within a night.
func (s *Series) baselineBatches(mh MetricHistory) []Batch {
	newest := s.newestBatch()
	session := sessions(s.records)
	earlier := slices.DeleteFunc(s.usableBatches(mh), func(b Batch) bool { return b == newest })
	if n := slices.IndexFunc(earlier, func(b Batch) bool { return session[b.First] == session[newest.First] }); n >= changes.MinHistory {
		return earlier[:n]
	}
	return earlier
}

func (s *Series) whyNoBaseline(mh MetricHistory) string {
	why := fmt.Sprintf("fewer than %d earlier %s of this series have a usable value", changes.MinHistory, s.plural())
	for _, b := range slices.Backward(s.Batches) {
		if reason := mh.whyNoMedian(b); reason != "" {
			return why + "; on " + s.calendar().name(b.First) + ", " + reason
		}
	}
	if s.batched() && len(s.Batches) <= changes.MinHistory {
		why += "; runs that follow each other are one batch, unless their --label " + batchLabel + "=… differs"
	}
	return why
}

// newOutlier returns a run of the newest batch that is beyond the limit, far from the
// baseline and worse than every earlier run. The batch's median hides such a stall.
func (s *Series) newOutlier(mh MetricHistory, sign, baseline, limit float64) (run int, found bool) {
	worst := max(limit, math.Log(runOutlierFactor))
	for i, value := range mh.Values {
		if !mh.usable(i) {
			continue
		}
		if worse := sign * math.Log(*value/baseline); worse > worst {
			worst, run = worse, i
			found = i >= s.newestBatch().First
		}
	}
	return run, found
}
