package compare

import (
	"strings"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

func TestGatesOnLosses(t *testing.T) {
	counters := results.Integrity{Keys: 30, Lost: 20, LostToEvents: 20, FurtherLost: 228, UnsureIncrements: 10, UnsureKeys: 2}
	unsure := results.Integrity{Keys: 30, UnsureIncrements: 10, UnsureKeys: 2}
	for _, test := range []struct {
		found           results.Integrity
		runs            int
		gate, want, why string
	}{
		{counters, 1, "lost-writes < 248", gate.Broken, ""},
		{counters, 1, "lost-writes < 258", gate.CannotTell, "up to 10 more"},
		{counters, 1, "lost-writes <= 258", gate.Held, ""},
		{counters, 1, "lost-keys < 20", gate.Broken, ""},
		{counters, 1, "lost-keys < 22", gate.CannotTell, "up to 2 more"},
		{counters, 1, "lost-keys <= 22", gate.Held, ""},
		{unsure, 3, "lost-writes < 30", gate.CannotTell, ""},
		{unsure, 3, "lost-writes <= 30", gate.Held, "at most 30"},
		{results.Integrity{Keys: 5, Unchecked: 1}, 1, "lost-keys < 9", gate.CannotTell, "could not be checked"},
		{results.Integrity{Keys: 5, LeftOut: 7}, 2, "lost-writes <= 0", gate.Held, "14 keys not checked"},
		{results.Integrity{LeftOut: 7}, 1, "lost-writes <= 0", gate.CannotTell, "may have expired"},
	} {
		gates, err := ParseGates([]string{test.gate})
		if err != nil {
			t.Fatal(err)
		}
		rec := &results.Record{Totals: results.Totals{Requests: 1000, Seconds: 1}, Integrity: &test.found}
		got := JudgeRun(gates, rec)[0]
		if test.runs > 1 {
			side := Summary{Runs: test.runs}
			for range test.runs {
				side.runs = append(side.runs, Run{Record: rec})
			}
			got = (&Comparison{Sides: []Summary{side}}).Judge(gates)[0]
		}
		if got.Outcome != test.want || !strings.Contains(got.Why, test.why) {
			t.Errorf("%s in %d runs: got %s (%s), want %s (%s)", test.gate, test.runs, got.Outcome, got.Why, test.want, test.why)
		}
	}
}
