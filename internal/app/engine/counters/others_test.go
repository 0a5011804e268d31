package counters

import (
	"testing"

	"slotbench/internal/load/traffic"
	"slotbench/results"
)

func TestMayIncludeOthers(t *testing.T) {
	seen := &results.Counters{Findings: []results.Finding{{Figure: results.FigureRequests, Outcome: results.Others}}}
	for name, c := range map[string]struct {
		recorded, counted int64 // commands for 500 and for 1,000 requests
		findings          *results.Counters
		want              bool
	}{
		"alone":                        {500, 1004, nil, false},
		"beside a light application":   {500, 1040, nil, true},
		"scripts":                      {1500, 3000, nil, false},
		"scripts that do less":         {1500, 2000, nil, false},
		"fewer, but others were seen":  {1500, 2000, seen, true},
		"a recording without counters": {-1, 1000, nil, false},
	} {
		original := traffic.Cost{Requests: 500, Commands: c.recorded}
		if got := MayIncludeOthers(c.findings, original, traffic.Cost{Requests: 1000, Commands: c.counted}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
