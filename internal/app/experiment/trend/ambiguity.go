package trend

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"slotbench/internal/app/experiment/trend/changes"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

// labelAdvice tells users how to separate systems that share a series.
const labelAdvice = "if they are different systems, give each a label that stays the same, such as --label system=NAME"

// whyAmbiguous says why the outcome of a gate on the newest batch does not hold for the
// series, or returns "". Two commits or ports that are new each night may be two states of
// one system, or two systems. The records do not say which, so the outcome must hold for both.
func (s *Series) whyAmbiguous(g compare.Gate, outcome string) string {
	nights := s.setups()
	tonight, earlier := nights[len(nights)-1], nights[:len(nights)-1]
	usual := usualSetups(earlier)
	if g.Relative && usual > 1 {
		mh := s.metricHistory(g.Metric)
		if low, high, found := steadyGap(g, mh, earlier, usual); found {
			return fmt.Sprintf("the baseline mixes runs at %s and at %s, whose labels or systems are new each night: %s",
				mh.text(low), mh.text(high), labelAdvice)
		}
	}
	if outcome != gate.Held {
		return ""
	}
	if len(earlier) > 0 { // a system may have joined last night
		usual = max(usual, len(earlier[len(earlier)-1]))
	}
	for _, runs := range tonight[max(0, len(tonight)-usual):] {
		last := runs[len(runs)-1]
		if last < s.newestBatch().First && s.fails(s.batchOf(last), g) {
			return fmt.Sprintf("%s of the same night does not pass, and no label says whether the newest run replaces it: %s",
				s.Runs[last].Path, labelAdvice)
		}
	}
	return s.whyNotAllNight(g)
}

// whyNotAllNight names a batch that does not pass a gate, and that only maxBatch divides
// from the newest one. It returns "" if there is none.
func (s *Series) whyNotAllNight(g compare.Gate) string {
	session := sessions(s.records)
	newest := len(s.records) - 1
	for i, b := range slices.Backward(s.Batches[:len(s.Batches)-1]) {
		if !sameBatch(s.records[b.Last], s.records[newest], session[b.Last] == session[newest]) {
			break
		}
		if s.fails(i, g) {
			return "the batch of the same build from " + s.calendar().name(b.First) + " does not pass"
		}
	}
	return ""
}

// fails reports whether a batch broke a gate, or had errors or a backlog, when it was the newest.
func (s *Series) fails(batch int, g compare.Gate) bool {
	end := s.Batches[batch].Last + 1
	then := Series{Runs: s.Runs[:end], Batches: s.Batches[:batch+1], records: s.records[:end], assessed: s.assessed[:end], errorGates: s.errorGates}
	return then.whyNoPass(g.Metric) != "" || then.judge(g).Outcome == gate.Broken
}

// night holds the runs of a session, grouped by setup. The setup that ran last comes last.
type night [][]int

// setups returns the sessions of the series.
func (s *Series) setups() (nights []night) {
	for run, session := range sessions(s.records) {
		if session == len(nights) {
			nights = append(nights, nil)
		}
		n := nights[session]
		var runs []int
		if i := slices.IndexFunc(n, func(runs []int) bool { return sameSetup(s.records[runs[0]], s.records[run]) }); i >= 0 {
			runs = n[i]
			n = slices.Delete(n, i, i+1)
		}
		nights[session] = append(n, append(runs, run))
	}
	return nights
}

// sameSetup reports whether two runs measured the same build at the same target.
func sameSetup(a, b *results.Record) bool {
	labels := func(rec *results.Record) map[string]string {
		all := maps.Clone(rec.Labels)
		delete(all, batchLabel)
		return all
	}
	return a.Config.Target == b.Config.Target && sameServers(a, b) && maps.Equal(labels(a), labels(b))
}

// usualSetups returns the median number of setups in the recent nights. After a job has
// dropped a setup, it stays the same until the new nights are enough for a baseline.
func usualSetups(nights []night) int {
	counts := lists.Map(nights[max(0, len(nights)-(2*changes.MinHistory-1)):], func(n night) int { return len(n) })
	if len(counts) == 0 {
		return 1
	}
	slices.Sort(counts)
	return counts[len(counts)/2]
}

// steadyGap returns two values that the setups of a night keep having, if they are further
// apart than the gate's limit and than chance explains. It pairs the setups of different
// nights by rank, since parallel jobs start in any order.
func steadyGap(g compare.Gate, mh MetricHistory, nights []night, setups int) (low, high float64, found bool) {
	const recentNights = 20
	byRank := make([][]float64, setups)
	for _, n := range nights[max(0, len(nights)-recentNights):] {
		values := lists.Map(n, func(runs []int) float64 {
			return mh.medianOf(slices.DeleteFunc(slices.Clone(runs), func(run int) bool { return !mh.usable(run) }))
		})
		if values = slices.DeleteFunc(values, math.IsNaN); len(values) >= setups {
			for rank, value := range slices.Sorted(slices.Values(values[len(values)-setups:])) {
				byRank[rank] = append(byRank[rank], value)
			}
		}
	}
	var lower changes.Expectation
	for rank, values := range byRank {
		upper, known := changes.Expect(values, g.Less)
		if !known {
			break
		}
		if rank > 0 && upper.Baseline/lower.Baseline > max(1+math.Abs(g.Limit), lower.Spread, upper.Spread) {
			return lower.Baseline, upper.Baseline, true
		}
		lower = upper
	}
	return 0, 0, false
}
