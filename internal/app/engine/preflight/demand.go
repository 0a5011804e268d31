package preflight

import (
	"context"

	"slotbench/internal/redis/slot"
)

// Demand is what can be known of a run's traffic before it is sent.
type Demand interface {
	// preloadRequests returns the number of requests before the load.
	preloadRequests(r *Run) int64
	// writes reports whether the load, with or without its preload, may change a key. names returns those keys.
	writes(ctx context.Context, r *Run, withPreload bool) bool
	names(s *Statement) keyNames
	// objects returns the objects that the run creates. varies is true if a name has a
	// placeholder, so that there may be others.
	objects(r *Run) (all []Object, varies bool)
	// samples returns commands that the user must be allowed to send, and the prefix of their keys.
	samples(r *Run) (commands [][]any, prefix string)
	// estimate adds the sizes of keys and requests to e.
	estimate(e *estimate, r *Run, t *slot.Topology)
	// dataText describes the keys that the run writes: "100,000 keys (34 MB)".
	dataText(m *Memory) string
	// unprefixedText is a sentence on why they have no prefix.
	unprefixedText() string
}

// OfWorkload is the Demand of Run.Workload. Its longer methods stand beside their checks.
type OfWorkload struct{}

func (OfWorkload) preloadRequests(r *Run) (requests int64) {
	if r.SkipsPreload() || r.Preloaded {
		return 0
	}
	for _, stage := range r.Workload.PreloadStages() {
		requests += stage.Requests
	}
	return requests + r.Workload.Preloaded()
}

func (OfWorkload) samples(r *Run) (commands [][]any, prefix string) {
	if !r.Unprefixed {
		prefix = r.Prefix
	}
	return sampleCommands(r.Workload, r.preloads()), prefix
}

func (OfWorkload) unprefixedText() string {
	return "Their names have no prefix, since the system is empty and --overwrite is given"
}
