package watch

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// This file keeps the slot map up to date, and asks it which slots an event or an outage concerns.

// numberOf returns the number of a server, or -1 if the cluster does not tell. A server gets a
// number when a topology first shows it as a primary.
func (n *Nodes) numberOf(ctx context.Context, id, addr string) int {
	isWanted := func(node slot.Node) bool { return node.Addr() == addr || (id != "" && node.ID == id) }
	if !slices.ContainsFunc(n.Slots.KnownNodes(), isWanted) {
		n.learnNodes(ctx)
	}
	return slices.IndexFunc(n.Slots.KnownNodes(), isWanted)
}

// IsKnown reports whether the address of a node is known, and asks for that of one which an event has added.
func (n *Nodes) IsKnown(ctx context.Context, node int) bool {
	if node >= len(n.Slots.KnownNodes()) {
		n.learnNodes(ctx)
	}
	return node < len(n.Slots.KnownNodes())
}

// learnNodes asks the cluster for nodes that have joined or been promoted.
func (n *Nodes) learnNodes(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, AskAwayLimit)
	defer cancel()
	if now, err := n.Target.Cluster.Topology(ctx); err == nil {
		n.Slots.LearnNodes(now.Nodes)
	}
}

// noteSuccessor records that a server has replaced a node of a cluster. It returns false if that
// server has no number yet.
func (n *Nodes) noteSuccessor(ctx context.Context, node int, addr string) bool {
	if !n.Target.IsCluster() {
		return true
	}
	successor := n.numberOf(ctx, "", addr)
	if successor >= 0 {
		n.Slots.Replace(node, successor)
	}
	return successor >= 0
}

// NotePass records a pass of the run's own migration. If it has failed, any other of its slots may be open.
func (n *Nodes) NotePass(began time.Time, moves []targets.Move, moved []targets.Moved, failed bool) {
	arrived := map[slot.Slot]bool{}
	for _, m := range moved {
		arrived[m.Slot] = true
		n.Slots.add(slotMove{slot: m.Slot, from: m.From, to: m.To, began: m.Started, ended: m.Started.Add(m.Took)})
	}
	for _, m := range moves {
		if failed && !arrived[m.Slot] {
			n.Slots.add(slotMove{slot: m.Slot, from: m.From, to: m.To, began: began})
		}
	}
}

// noteChange records a change that the slot map of an existing cluster has shown.
func (w *Watch) noteChange(ctx context.Context, c foreignmoves.Change) {
	from := w.nodes.numberOf(ctx, c.From.ID, c.From.Addr())
	if c.Failover {
		w.noteFailover(ctx, from, c.To.Addr(), c.After)
		return
	}
	to := w.nodes.numberOf(ctx, c.To.ID, c.To.Addr())
	if to < 0 {
		return
	}
	if c.ByOthers {
		w.nodes.unforeseen.Store(true)
	}
	// The slots that the run moves itself have had parts of their own from the start.
	w.Witness.Regroup(w.nodes.unmoved(c.Slots), w.nodes.Telling(w.nodes.Slots.Owned(to)))
	w.nodes.Slots.add(lists.Map(c.Slots, func(s slot.Slot) slotMove {
		return slotMove{slot: s, from: from, to: to, began: c.After, ended: c.Before}
	})...)
}

// HeldBy returns the slots that a node's shard has held at any time of the run.
func (n *Nodes) HeldBy(node int) []slot.Slot {
	return n.Slots.Held(time.Time{}, time.Time{}, node)
}
