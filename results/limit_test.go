package results

import "testing"

// Each load has 50 connections to a node, and sends 1,000 requests a second.
func TestWhenHeldConnectionsAreTheLimit(t *testing.T) {
	for name, test := range map[string]struct {
		nodes                     int
		held                      float64
		serviceMicros, waitMicros float64
		want                      bool
	}{
		"nearly all are held":     {1, 45, 100, 20_000, true},
		"no request has waited":   {1, 45, 100, 10, false},
		"each node has its own":   {3, 45, 100, 20_000, false},
		"a slow server held them": {1, 45, 40_000, 90_000, false},
	} {
		rec := &Record{Config: Config{Connections: 50}, Pacing: &Pacing{OfferedPerSec: 1000, Wait: Latency{P999: test.waitMicros}}}
		rec.Totals = Totals{
			Requests: 3000, Succeeded: 3000, Seconds: 3, OpsPerSec: 1000,
			Service:    Latency{Count: 3000, Mean: test.serviceMicros, P999: test.serviceMicros},
			Iterations: &Iterations{All: Iteration{HeldSeconds: 3 * test.held}},
		}
		for range test.nodes {
			rec.Nodes = append(rec.Nodes, Node{Ops: int64(3000 / test.nodes)})
		}
		if got := rec.LimitedByConnections(); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestARareWatchDoesNotHideBusyConnections(t *testing.T) {
	rec := &Record{Config: Config{Connections: 50}, Pacing: &Pacing{OfferedPerSec: 1000, Wait: Latency{P99: 1e6}}}
	rec.Totals = Totals{
		Requests: 500, Succeeded: 500, Seconds: 1, OpsPerSec: 500,
		Service:    Latency{Count: 500, Min: 100e3, P50: 100e3},
		Iterations: &Iterations{All: Iteration{HeldSeconds: 1}},
	}
	if !rec.LimitedByConnections() {
		t.Error("50 connections with a round trip of 100 ms are not the limit of 1,000 requests a second")
	}
}
