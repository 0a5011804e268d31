package engine

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/clients"
	"slotbench/internal/load/request"
	"slotbench/internal/text/human"
)

// A connection carries one pipeline in each round trip, and none while an iteration waits after a WATCH.
// So a run with a given rate raises its connections for a distant target and for such waits, within the
// limits that the statement sets for a search.

const (
	// rateHeadroom leaves half of the connections idle, for random arrivals and redirects.
	rateHeadroom = 2
	// spareConnections must fit besides those of the load, for probes, checks and other clients.
	spareConnections = 16
	// sampledRequests of each stream show how the load spreads over the nodes.
	sampledRequests = 16
)

// connectionsForRate returns the connections that the highest rate of some phases needs, or 0 if they
// are chosen in another way. It only doubles them, so that the jitter of a round trip seldom matters.
func (e *engine) connectionsForRate(target targetstate.Target, phases []preflight.Phase) int {
	givenRate := e.Rate > 0 && e.Common.PerSec == 0 && !e.isSession
	if !e.FitsConnections || !e.ignoresConnections() || !givenRate {
		return 0
	}
	if e.RateConnections > 0 {
		return e.RateConnections
	}
	var perSec float64
	for _, phase := range phases {
		perSec = max(perSec, rateHeadroom*phase.PerSec)
	}
	grouping := e.workload.Grouping()
	needed := perSec / grouping.PerStep * target.RoundTrip.Seconds() / float64(e.Pipeline)
	held := perSec * grouping.HeldSeconds // one node may have all watched keys
	connections := e.shape.connections
	if needed > float64(connections) {
		needed *= min(1, grouping.PerStep*e.busiestShare(target)) // a pipeline step takes a connection to each of its nodes
	}
	for float64(connections) < min(needed+held, clients.MaxConnections) {
		connections *= 2
	}
	return connections
}

// busiestShare returns the largest share of the load's first requests that one node gets.
func (e *engine) busiestShare(target targetstate.Target) float64 {
	t := target.Topology
	counts := make([]int, len(t.Nodes))
	var r request.Request
	for i := range OpenStreams {
		stream := e.workload.Stream(i)
		for n := 0; n < sampledRequests && stream.Next(&r); n++ {
			counts[max(0, t.Owner(t.Count().Of(r.Key())))]++
		}
	}
	return float64(slices.Max(counts)) / (OpenStreams * sampledRequests)
}

// fitConnections opens the connections that a given rate needs. A proxy may have a limit that its
// server does not report; the run then leaves half of that to other clients.
func (e *engine) fitConnections(ctx context.Context) error {
	start := e.shape.connections
	wanted, connections := e.statement.RateConnections(), e.statement.Connections()
	if wanted <= start {
		return nil
	}
	if connections > start {
		p := peakSearch{engine: e}
		tried := connections + spareConnections
		refusal := p.tryConnect(ctx, tried)
		if refusal != nil {
			connections = max(start, refusal.Answered/2)
			p.giveBack(ctx, refusal, tried, connections)
		}
		p.choose(connections, clients.Search{From: start, Most: connections})
	}
	switch {
	case connections < wanted:
		e.Hooks.Tell(fmt.Sprintf("%s to each node, though the rate may need %s: no more are known to fit into maxclients, "+
			"the nodes' memory, a proxy's limit and ulimit -n; --connections sets the number, and --pipeline sends more on each",
			human.Counted(connections, "connection"), human.Count(wanted)))
	case e.RateConnections == 0:
		e.Hooks.Tell("connections: " + e.statement.ConnectionsText())
	}
	return nil
}
