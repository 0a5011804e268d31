package assess

import (
	"testing"

	"slotbench/results"
)

// The first rows are measurements of a server that always answers in 20 ms.
func TestJudgePools(t *testing.T) {
	for name, c := range map[string]struct {
		threads, agents                  int
		perSec, serviceMillis, p99Millis float64
		bound                            bool
	}{
		"one thread":           {1, 0, 1200, 21, 21, false},
		"8 threads":            {8, 0, 1200, 21, 29, true},
		"24 threads":           {24, 0, 1200, 21, 52, true},
		"50 threads":           {50, 0, 1200, 21, 79, true},
		"agents with go-redis": {0, 24, 1200, 21, 52, true},
		"even arrivals":        {50, 0, 1200, 21, 21, false},
		"a stall of a second":  {50, 0, 5000, 1.1, 900, false},
		"an overloaded server": {8, 0, 3000, 21, 2000, false},
	} {
		rec := &results.Record{Agents: make([]results.Agent, c.agents)}
		rec.Config.Connections = 50
		rec.Totals.Requests = 1e4
		rec.Client.BusyShare = make([]float64, c.threads)
		rec.Totals.Service = results.Latency{Count: 1e4, Mean: 1e3 * c.serviceMillis, P99: 1e3 * c.serviceMillis}
		rec.Totals.Response.P99 = 1e3 * c.p99Millis
		rec.Pacing = &results.Pacing{OfferedPerSec: c.perSec, Wait: results.Latency{P99: 1e3 * (c.p99Millis - c.serviceMillis)}}
		if Run(rec).ClientBehind() != c.bound || (Run(rec).Verdict.Status == results.ClientBound) != c.bound {
			t.Errorf("%s: %v, want client-bound: %v", name, judgeConnections(rec), c.bound)
		}
	}
}
