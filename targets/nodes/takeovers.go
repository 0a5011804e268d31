// After REPLTAKEOVER in a Dragonfly cluster, only the replica that has taken over
// knows it, until somebody pushes a new configuration. The old primary stays up,
// redirects requests for keys, and answers other commands with LOADING.

package nodes

import (
	"context"
	"slices"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// askReplicaLimit is the longest wait for a replica's view.
const askReplicaLimit = time.Second

// takeovers holds what is known about replicas that may take over unannounced.
type takeovers struct {
	mu   sync.Mutex
	last clusternodes.View // the latest view, in case that no primary answers any more
	seen []targets.Switch
}

// FollowTakeovers makes Topology also ask the replicas whether they have become
// primaries.
func (n *Nodes) FollowTakeovers() { n.takeovers.CompareAndSwap(nil, new(takeovers)) }

// Takeovers returns the takeovers that Topology has noticed, each with the time
// at which it did.
func (n *Nodes) Takeovers() []targets.Switch {
	t := n.takeovers.Load()
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.seen)
}

// currentView returns the view of the first node that answers, corrected by the
// replicas if takeovers are followed.
func (n *Nodes) currentView(ctx context.Context) (clusternodes.View, error) {
	t := n.takeovers.Load()
	if t == nil {
		return n.anyPrimaryView(ctx)
	}
	view, err := n.FirstView(ctx)
	t.mu.Lock()
	last := t.last
	t.mu.Unlock()
	if err != nil {
		view = last
	}
	asking, cancel := context.WithTimeout(ctx, askReplicaLimit)
	defer cancel()
	theirs, _ := n.viewsOf(asking, lists.Map(view.Replicas, func(r clusternodes.Replica) slot.Node { return r.Node }))
	now := promote(view, theirs)
	if err != nil && len(now.Replicas) == len(view.Replicas) {
		return clusternodes.View{}, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range switchesBetween(t.last, now) {
		if i := len(t.seen) - 1; i < 0 || t.seen[i].From != s.From || t.seen[i].To != s.To {
			s.At = time.Now()
			t.seen = append(t.seen, s)
		}
	}
	t.last = now
	return now, nil
}

// promote returns a view in which each replica that calls itself the owner of
// slots has replaced its primary. theirs holds the views of the replicas.
func promote(view clusternodes.View, theirs []clusternodes.View) clusternodes.View {
	now := view
	now.Primaries = slices.Clone(view.Primaries)
	now.Replicas = nil
	for i, replica := range view.Replicas {
		itself, _ := theirs[i].Primary(replica.ID)
		at := slices.IndexFunc(now.Primaries, func(p clusternodes.Primary) bool { return p.ID == replica.Of })
		if len(itself.Owned) == 0 || at < 0 {
			now.Replicas = append(now.Replicas, replica)
			continue
		}
		now.Primaries[at].Node = replica.Node
	}
	return now
}

// switchesBetween returns the replicas of one view that have replaced their
// primaries in a later view.
func switchesBetween(before, now clusternodes.View) (all []targets.Switch) {
	for _, replica := range before.Replicas {
		old, had := before.Primary(replica.Of)
		_, stays := now.Primary(replica.Of)
		if _, promoted := now.Primary(replica.ID); had && promoted && !stays {
			all = append(all, targets.Switch{From: old.Addr(), To: replica.Addr(), Noticed: true})
		}
	}
	return all
}
