package compare

import (
	"strings"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// withMoves adds a migration for each window.
func withMoves(windows ...results.Window) func(*results.Record) {
	return func(r *results.Record) {
		for _, w := range windows {
			at := float64(len(r.Events) + 1)
			r.Events = append(r.Events, results.Event{Kind: "migrate", AtSeconds: at, Outcome: results.EventDone, During: &w})
			r.Migrations = append(r.Migrations, results.Migration{Slots: 1, AtSeconds: at, Seconds: 0.1})
		}
	}
}

func TestSlowestRequestOfAShortMoveOnlyPassesAGate(t *testing.T) {
	short := results.Window{MaxUS: new(40e3)}
	long := results.Window{P99US: new(5e3), MaxUS: new(900e3)}
	unanswered := results.Window{MaxUS: new(40e3), LowerBounds: 40e3}
	for _, c := range []struct {
		moves      []results.Window
		gate, want string
	}{
		{[]results.Window{short}, "during.p99 < 50ms", gate.Held},
		{[]results.Window{short}, "during.p99 < 30ms", gate.CannotTell},
		{[]results.Window{short}, "during.p99 > 30ms", gate.CannotTell},
		{[]results.Window{unanswered}, "during.p99 < 50ms", gate.CannotTell},
		{[]results.Window{{}}, "during.p99 < 50ms", gate.CannotTell},
		{[]results.Window{long, short}, "during.p99 < 50ms", gate.Held},
		{[]results.Window{long, short}, "during.p99 < 30ms", gate.CannotTell},
		{[]results.Window{long, short}, "during.p99 < 1ms", gate.Broken},
	} {
		runs := changed(side("a", 6, 1), 6, withMoves(c.moves...))
		gates := gatesOf(t, c.gate)
		for _, got := range append(JudgeRun(gates, runs.Runs[0].Record), comparison(t, runs).Judge(gates)...) {
			if got.Outcome != c.want || (c.want == gate.CannotTell && !strings.Contains(got.Why, "for=")) {
				t.Errorf("%s with %d moves: %s (%s), want %s", c.gate, len(c.moves), got.Outcome, got.Why, c.want)
			}
		}
	}
}
