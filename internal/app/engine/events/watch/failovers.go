package watch

import (
	"context"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/targets"
)

// A failover may be too quick for the load's requests to show it, and still lose writes. This file
// notices those that the slot map, a Sentinel, a replica or a host name tells of.

// nodeReplaced records a failover in a cluster that no event has caused. If the node has been away
// before, that event or outage accounts for the failover, unless it was over by then.
func (w *Watch) nodeReplaced(node int, after time.Time) {
	wasAway := w.nodes.WasInterrupted(node) || w.nodes.HasBeenDown(node)
	if !wasAway || (w.isQuietSince(after) && w.nodes.Slots.PrimaryOf(node) == node) {
		w.nodes.nodeAway(node, after, false)
	}
}

// isQuietSince reports whether no event or outage has been going on since a moment.
func (w *Watch) isQuietSince(moment time.Time) bool {
	at, known := w.Clock.At(moment)
	return known && w.expected.Load() == 0 && w.shutAt.Load() < at
}

// noteSwitches records the changes of a primary that the target has reported since a moment, and
// returns the time of the last.
func (w *Watch) noteSwitches(ctx context.Context, since time.Time) time.Time {
	cluster, ok := w.target.Cluster.(targets.SwitchReporter)
	if !ok {
		return since
	}
	for _, s := range cluster.Switches() {
		if s.Name != "" || !s.At.After(since) {
			continue
		}
		since = s.At
		if w.target.IsCluster() { // a takeover, which the slot map shows only when somebody pushes a configuration
			w.noteFailover(ctx, w.nodes.numberOf(ctx, "", s.From), s.To, s.At)
			continue
		}
		from := w.nodes.Slots.PrimaryOf(w.target.Topology.Owner(0))
		if w.isQuietSince(s.At) { // there is only one shard, so any event or outage explains the switch
			w.nodes.nodeAway(from, s.At, false)
		}
		if to := w.nodes.numberOf(ctx, "", s.To); to >= 0 {
			w.nodes.Slots.Replace(from, to)
		}
	}
	return since
}

// noteFailover records that the server with an address has replaced a node of a cluster, which is -1 if unknown.
func (w *Watch) noteFailover(ctx context.Context, node int, successor string, after time.Time) {
	if node >= 0 {
		w.nodeReplaced(node, after)
		w.nodes.noteSuccessor(ctx, node, successor)
	}
}

// nameSwitchSince returns the first time since a moment that the load has followed the
// target's name to another primary, or nil.
func (w *Watch) nameSwitchSince(moment time.Time) *targets.Switch {
	cluster, ok := w.target.Cluster.(targets.SwitchReporter)
	if !ok {
		return nil
	}
	return lists.Find(cluster.Switches(), func(s *targets.Switch) bool { return s.Name != "" && s.Refused == "" && !s.At.Before(moment) })
}
