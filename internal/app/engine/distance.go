package engine

import (
	"context"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/walk"
	"slotbench/targets/nodes"
)

const (
	distancePings = 3 // the fastest counts: one may have to connect, and one may meet a stall
	// maxFlightBytes limits the requests of a preload that are in flight because of the
	// distance. A link of 10 Mbit/s takes under 2 s for them, so none times out.
	maxFlightBytes = 2 << 20
	sizedParts     = 64 // parts of a preload whose first requests show its sizes
)

// measureDistance finds out how many requests of the preload and the clean-up must be in
// flight to hide the network.
func (e *engine) measureDistance(ctx context.Context) error {
	if !e.target.Attached() || !e.writes() {
		return nil
	}
	fastest := nodes.CallTimeout
	for range distancePings {
		began := time.Now()
		if _, err := e.Cluster.Command(ctx, 0, "PING"); err != nil && !nodes.IsErrorReply(err) {
			return nil // the load will report it
		}
		fastest = min(fastest, time.Since(began))
	}
	e.inFlight = walk.InFlight(fastest)
	return nil
}

// preloadDepth returns the pipeline of each stream in a stage of the preload.
func (g *generated) preloadDepth(stage, streams int) int {
	if g.inFlight <= streams*preloadPipeline {
		return preloadPipeline
	}
	w := g.workload
	parts := int(w.Keys())
	source := func(part int) request.Source { return w.Preload(part, parts) }
	if w.HasCommands() {
		parts = int(w.PreloadStages()[stage].Parts)
		source = func(part int) request.Source { return w.Stage(stage, part, parts) }
	}
	bytes := 1
	for i := range sizedParts {
		if r := new(request.Request); source(i * parts / sizedParts).Next(r) {
			bytes += len(r.Frame)
		}
	}
	return max(preloadPipeline, min(g.inFlight, maxFlightBytes*sizedParts/bytes)/max(1, streams))
}
