package results

import (
	"slices"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

// A migration lasts from 100 to 400, and rests from 200 to 300.
func TestOutcomesAroundAMigration(t *testing.T) {
	options := RecorderOptions{Ops: []string{"GET", "MULTI"}, Outcomes: map[int][]string{1: {"committed", "aborted"}}}
	for _, byAgent := range []bool{false, true} {
		r := NewRecorder(options)
		window := r.OpenMigration(100)
		r.RestMigration(200, true)
		r.RestMigration(300, false)
		r.CloseWindow(window, 400)
		sink := r
		if byAgent {
			sink = NewRecorder(options)
			sink.FollowEdges(r.Edges())
		}
		record := func(due int64, outcome request.Outcome) {
			outcome.Done = due + 1
			sink.Record(0, &request.Request{Op: 1, Due: due, Outcome: outcome})
		}
		record(50, request.Outcome{Named: request.Committed})
		record(150, request.Outcome{Named: request.Aborted})
		record(160, request.Outcome{Named: request.Aborted, Ask: 1})
		record(250, request.Outcome{Named: request.Committed})
		record(450, request.Outcome{Named: request.Aborted, Moved: 1})
		record(460, request.Outcome{Named: request.Committed})
		sink.RecordBatch(0, &request.Batch{Due: 350, Done: 351, Items: []request.Item{{Op: 1, Named: request.Committed}}})
		committedDuring := int64(1)
		if byAgent {
			committedDuring++ // an agent does not learn of rests
			if state, err := sink.State(); err != nil || r.Add(state, nil) != nil {
				t.Fatal("the agent's state was not added", err)
			}
		}
		got := r.Result(request.Tally{End: 500}, 1)
		check := func(period string, outcomes []OutcomeCount, want ...int64) {
			if counts := lists.Map(outcomes, func(o OutcomeCount) int64 { return o.Count }); !slices.Equal(counts, want) {
				t.Errorf("agent %t: commits and aborts %s are %v, want %v", byAgent, period, counts, want)
			}
		}
		check("in all", got.Totals.Outcomes, 4, 3)
		check("before", got.Windows[window].Before.Outcomes, 1, 0)
		check("during", got.Windows[window].During.Outcomes, committedDuring, 3)
		check("after", got.Windows[window].After.Outcomes, 1, 0)
	}
}
