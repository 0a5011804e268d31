package foreignmoves

import (
	"slices"
	"sync"
	"time"

	"slotbench/internal/redis/clusternodes"
	"slotbench/targets/nodes"
)

// failures remembers when the views began to show nodes as failed. Requests to a frozen node fail only
// at their timeout, so the cluster may notice such a node before the load does.
type failures struct {
	mu   sync.Mutex
	byID map[string]nodes.Moment // Latest is zero while the node is not failed
}

// note takes a view.
func (f *failures) note(view *clusternodes.View, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byID == nil {
		f.byID = map[string]nodes.Moment{}
	}
	for id, status := range view.Statuses {
		switch seen, known := f.byID[id]; {
		case id == view.Myself: // no node declares itself failed
		case !slices.Contains(status.Flags, "fail"):
			f.byID[id] = nodes.Moment{Earliest: now}
		case known && seen.Latest.IsZero():
			f.byID[id] = nodes.Moment{Earliest: seen.Earliest, Latest: now}
		}
	}
}

// DeclaredFailed returns when one of the target's first nodes was declared failed, given that it is
// failed now. It may be called at any time, and on a nil Watch.
func (w *Watch) DeclaredFailed(node int, now time.Time) (at nodes.Moment, known bool) {
	if w == nil || node >= len(w.target.Topology.Nodes) {
		return at, false
	}
	w.failures.mu.Lock()
	defer w.failures.mu.Unlock()
	at, known = w.failures.byID[w.target.Topology.Nodes[node].ID]
	if at.Latest.IsZero() {
		at.Latest = now
	}
	return at, known
}
