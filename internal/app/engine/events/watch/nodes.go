package watch

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/app/engine/processwatch"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// Nodes knows which nodes of the target are down or have been, during the whole run.
// Events, the guard of the processes and the watch on the load's requests change it,
// each from its own goroutine.
type Nodes struct {
	Target  targetstate.Target
	moving  [][]slot.Slot // see NewNodes
	planned []slot.Slot   // the same slots, in ascending order
	guard   *processwatch.Guard
	Slots   *SlotMap

	disturbed   atomic.Bool
	programRan  atomic.Bool
	unforeseen  atomic.Bool                        // a program has run, or others have moved slots
	interrupted sync.Map                           // see wasInterrupted
	others      atomic.Pointer[foreignmoves.Watch] // that of the latest measurement

	mu      sync.Mutex
	down    map[int]bool // an entry for each node that has been down; true until the node returns
	outages []*Outage    // outages not caused by the run's events
	watch   *Watch       // nil outside the measurement
}

// NewNodes returns the nodes of a target, all of them up. Each list in moving holds slots that the
// run plans to move to one node.
func NewNodes(target targetstate.Target, moving [][]slot.Slot) *Nodes {
	planned := slices.Sorted(slices.Values(slices.Concat(moving...)))
	return &Nodes{Target: target, moving: moving, planned: planned, Slots: newSlotMap(target.Topology)}
}

// Guard watches the processes of the nodes until stop is called. It calls gone if a
// process exits and the node does not come back. The programs of a run may restart any node.
func (n *Nodes) Guard(ctx context.Context, runsPrograms bool, gone func(error)) (stop func()) {
	switch {
	case n.Target.Cluster.Access().Primary != nil:
		n.guard = processwatch.New(nil, nil) // the run does not stop if a process ends, since Sentinels may replace the server
	case n.Target.Attached(), n.Target.About.Can.Failover, runsPrograms:
		n.guard = processwatch.New(n.Target.Before, n.absenceHooks(ctx))
	default:
		n.guard = processwatch.New(n.Target.Before, nil)
	}
	return n.guard.Watch(gone)
}

// Disturbed reports whether an event or an outage may have changed the owners of
// slots in an unplanned way.
func (n *Nodes) Disturbed() bool { return n.disturbed.Load() }

// Disturb records that an event may change the owners of slots.
func (n *Nodes) Disturb() { n.disturbed.Store(true) }

// ProgramRan reports whether a program of the user's has begun.
func (n *Nodes) ProgramRan() bool { return n.programRan.Load() }

// Unforeseen reports whether a program has run, or others have moved slots.
func (n *Nodes) Unforeseen() bool { return n.unforeseen.Load() }

// NoteInterrupted records that an event takes primaries out of service.
func (n *Nodes) NoteInterrupted(nodes ...int) {
	for _, node := range nodes {
		n.interrupted.Store(node, true)
	}
}

// Release lets the process of a node end without an outage.
func (n *Nodes) Release(node int) { n.guard.Release(node) }

// Expect guards the process of a node that has been started.
func (n *Nodes) Expect(node int, stats serverinfo.Stats) { n.guard.Expect(node, stats) }

// NoteProgram records that a program begins, which may change anything.
func (n *Nodes) NoteProgram() {
	n.programRan.Store(true)
	n.unforeseen.Store(true)
	n.disturbed.Store(true)
}

// AskAwayLimit is the timeout for checking whether a node that was down is
// back.
const AskAwayLimit = 2 * time.Second

// absenceHooks returns the callbacks that handle a node of an attached target
// exiting or coming back. With them, the run can continue while a node is down.
func (n *Nodes) absenceHooks(ctx context.Context) *processwatch.Hooks {
	return &processwatch.Hooks{
		Ask: func(node int) serverinfo.Stats {
			asking, cancel := context.WithTimeout(ctx, AskAwayLimit)
			defer cancel()
			if _, err := n.Target.Cluster.Command(asking, node, "PING"); err != nil {
				return serverinfo.Stats{} // the node does not answer, so asking the others would be useless
			}
			if stats, _ := n.Target.Cluster.Stats(asking); node < len(stats) {
				return stats[node]
			}
			return serverinfo.Stats{}
		},
		Owns: func(node int) bool {
			asking, cancel := context.WithTimeout(ctx, AskAwayLimit)
			defer cancel()
			return !n.servedByOthers(asking, node)
		},
		Ended: func(node int, at time.Time) {
			othersAct := n.Target.Attached() || n.programRan.Load()
			emptied := n.isEmptied(node) || (othersAct && n.Target.Topology.Slots(node) > 0 && len(n.Slots.Owned(node)) == 0)
			if emptied || n.hasHandedOver(ctx, node) { // as in a scale-in or a rolling restart: no outage
				n.SetDown(node, true)
				return
			}
			n.nodeAway(node, at, true)
		},
		Back: n.nodeBack,
	}
}

// servedByOthers reports whether other nodes now own all slots of a node's shard.
func (n *Nodes) servedByOthers(ctx context.Context, node int) bool {
	now, err := n.Target.Cluster.Topology(ctx)
	if err != nil {
		return false
	}
	owned := n.Slots.Owned(node)
	return !slices.ContainsFunc(owned, func(s slot.Slot) bool { return now.Owner(s) == node || now.Owner(s) < 0 })
}

// ExcuseEmptied counts the nodes as down that others have emptied, and may have shut down. After a
// program, so does each silent node that has no slots in now, which may be nil.
func (n *Nodes) ExcuseEmptied(now *slot.Topology, stats []serverinfo.Stats) {
	for node := range n.Slots.KnownNodes() {
		if n.isEmptied(node) {
			n.SetDown(node, true)
		}
	}
	if now == nil || !n.programRan.Load() {
		return
	}
	for node := range min(len(now.Nodes), len(stats)) {
		if stats[node].Addr == "" && now.Slots(node) == 0 {
			n.SetDown(node, true)
		}
	}
}

// isEmptied reports whether others have moved all slots off a node, which may have joined during the run.
func (n *Nodes) isEmptied(node int) bool {
	known := n.Slots.KnownNodes()
	return node < len(known) && n.others.Load().Emptied(known[node].ID)
}

// SetDown records whether a node is down.
func (n *Nodes) SetDown(node int, down bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.down == nil {
		n.down = map[int]bool{}
	}
	n.down[node] = down
}

// IsDown reports whether a node is down now.
func (n *Nodes) IsDown(node int) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.down[node]
}

// HasBeenDown reports whether a node has been down at any time of the run.
func (n *Nodes) HasBeenDown(node int) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	_, known := n.down[node]
	return known
}

// Downs returns an entry for each node that has been down, which is true if it still is.
func (n *Nodes) Downs() map[int]bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.down)
}

// AnyDown reports whether any node is down now.
func (n *Nodes) AnyDown() bool { return n.AnyDownBut(slot.NoOwner) }

// AnyKilled reports whether a node is down because an event has taken it away.
func (n *Nodes) AnyKilled() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for node, down := range n.down {
		if down && n.WasInterrupted(node) {
			return true
		}
	}
	return false
}

// AnyDownBut reports whether any other than a given node is down now.
func (n *Nodes) AnyDownBut(node int) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for other, down := range n.down {
		if down && other != node {
			return true
		}
	}
	return false
}

// setWatch sets the Watch that follows new outages. w is nil outside the measurement.
func (n *Nodes) setWatch(w *Watch) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.watch = w
}

// WasInterrupted reports whether an event has taken a node out of service while it was a primary.
func (n *Nodes) WasInterrupted(node int) bool {
	_, was := n.interrupted.Load(node)
	return was
}

// hasHandedOver reports whether a node has lost its slots in a failover that the run has
// already recorded, and has not got them back.
func (n *Nodes) hasHandedOver(ctx context.Context, node int) bool {
	isFailover := func(outage *Outage) bool {
		return outage.NodeIndex == node && n.SurveyOf(&outage.Period).Successor != ""
	}
	if !n.WasInterrupted(node) && !slices.ContainsFunc(n.allOutages(), isFailover) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, AskAwayLimit)
	defer cancel()
	return n.servedByOthers(ctx, node)
}
