package versus

import (
	"testing"

	"slotbench/results"
)

func TestLacksKeys(t *testing.T) {
	missed := results.Totals{Misses: 5}
	fewer := &results.Counters{Findings: []results.Finding{{Figure: results.FigureKeys, Outcome: results.Disagrees}}}
	if !lacksKeys(&results.Record{Totals: missed}, 100, true) || lacksKeys(&results.Record{}, 100, true) {
		t.Error("on a cache, the misses must decide")
	}
	for name, c := range map[string]struct {
		record *results.Record
		want   bool
	}{
		"lost in a failover":       {&results.Record{Integrity: &results.Integrity{Lost: 1}}, true},
		"flushed before the run":   {&results.Record{Totals: missed, KeysAtStart: new(int64(0))}, true},
		"flushed during the run":   {&results.Record{Totals: missed, Counters: fewer}, true},
		"only some were preloaded": {&results.Record{Totals: missed, KeysAtStart: new(int64(100))}, false},
		"others deleted their own": {&results.Record{Counters: fewer}, false},
	} {
		if got := lacksKeys(c.record, 100, false); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
