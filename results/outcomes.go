package results

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

// OutcomeCount is the number of an operation's replies to which the workload gives one name.
// Only successful requests have an outcome.
type OutcomeCount struct {
	Operation string   `json:"operation"`
	Name      string   `json:"name"` // "other" for the replies without a name
	Count     int64    `json:"count"`
	Share     *float64 `json:"share"` // of all outcomes of the operation; null: it had none
	PerSec    float64  `json:"per_sec"`
}

// OutcomePerSec returns the rate of some outcomes together. It also works for records that have no PerSec.
func (t *Totals) OutcomePerSec(is func(OutcomeCount) bool) float64 {
	count := lists.SumOf(lists.Where(t.Outcomes, is), func(o OutcomeCount) int64 { return o.Count })
	return perSecond(count, t.RateSeconds())
}

// outcomeCounts holds a count for each name in RecorderOptions.Outcomes, by operation. It is nil if
// the workload has no outcomes.
type outcomeCounts [][]int64

func newOutcomeCounts(o *RecorderOptions) outcomeCounts {
	if len(o.Outcomes) == 0 {
		return nil
	}
	counts := make(outcomeCounts, len(o.Ops))
	for op := range counts {
		counts[op] = make([]int64, len(o.Outcomes[op]))
	}
	return counts
}

// zeros returns empty counts for the same names.
func (c outcomeCounts) zeros() (empty outcomeCounts) {
	for _, ofOp := range c {
		empty = append(empty, make([]int64, len(ofOp)))
	}
	return empty
}

// count counts the outcome of a successful request, if its name is known.
func (c outcomeCounts) count(op request.Op, named uint8) {
	if named != 0 && int(op) < len(c) && int(named) <= len(c[op]) {
		c[op][named-1]++
	}
}

func (c outcomeCounts) merge(from outcomeCounts) {
	for op := range from {
		for i, n := range from[op] {
			c[op][i] += n
		}
	}
}

func (c *codec) outcomes(counts outcomeCounts) {
	for op := range counts {
		for i := range counts[op] {
			c.int(&counts[op][i])
		}
	}
}

// countOutcome counts the outcome of a successful request that has one, for the whole run and for its segment.
//
// A client learns of a move only by a redirect, which aborts its transaction. So a redirected request
// counts for the migration even if it was due later; see assignRedirected.
func (r *Recorder) countOutcome(s *shard, q *request.Request) {
	s.outcomes.count(q.Op, q.Named)
	if q.Redirected() {
		i := r.windows.redirectedIn(r.windows.segment(q.Due), q.Done)
		s.segment(i).redirectedOutcomes.count(q.Op, q.Named)
		return
	}
	r.windows.outcomesAt(s, q.Due).count(q.Op, q.Named)
}

// outcomesAt returns the counts for the requests that were due at an instant, or nil if that lies
// between two moves of a migration.
func (w *windows) outcomesAt(s *shard, due int64) outcomeCounts {
	i := w.segment(due)
	if w.resting(i, due) {
		return nil
	}
	return s.segment(i).outcomes
}

// outcomes returns some counts with their names, in the order of the workload.
func (r *Recorder) outcomes(counts outcomeCounts, seconds float64) (all []OutcomeCount) {
	for op, ofOp := range counts {
		replies := lists.Sum(ofOp)
		for i, name := range r.options.Outcomes[op] {
			outcome := OutcomeCount{Operation: r.options.Ops[op], Name: name, Count: ofOp[i], PerSec: perSecond(ofOp[i], seconds)}
			if replies > 0 {
				outcome.Share = new(float64(ofOp[i]) / float64(replies))
			}
			all = append(all, outcome)
		}
	}
	return all
}
