package events

import (
	"context"
	"slices"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
)

// The plan cannot know which replicas will take over. This file finds the roles when they matter.

// findRoles finds the server that a step acts on, and whether that is a replica now.
func (r *Runner) findRoles(ctx context.Context, s *step) error {
	if kill := s.needs; s.Kind == timeline.Start {
		s.NodeIndex = kill.NodeIndex
		s.Standby = kill.Standby
		s.OnReplica = kill.OnReplica
		return kill.Err
	}
	switch {
	case s.Replica > 0:
		s.OnReplica = true
		if err := r.findReplica(s); err != nil {
			return err
		}
		now, primary := r.shardNow(ctx, s)
		if node := slices.IndexFunc(now, func(n slot.Node) bool { return n.Addr() == s.Standby.Addr() }); node >= 0 {
			s.NodeIndex = node // it got that number when it was promoted
			s.Standby = nil
			s.OnReplica = node != primary
		}
	case s.Kind.Has(timeline.Silences):
		_, primary := r.shardNow(ctx, s)
		s.OnReplica = s.NodeIndex != primary
	case s.HandsOver && r.target.FailsOverBySentinel():
		s.NodeIndex = r.nodes.Slots.PrimaryOf(s.NodeIndex)
	case s.HandsOver:
		if now, primary := r.shardNow(ctx, s); primary != s.NodeIndex && r.hasReplaced(now[s.NodeIndex], now[primary]) {
			s.NodeIndex = primary
		}
	}
	return nil
}

// shardNow returns the cluster's nodes, and the one that serves the slots of a step's node. Unless an
// earlier event may have interrupted that node, it asks no server, and returns only the node itself.
func (r *Runner) shardNow(ctx context.Context, s *step) (nodes []slot.Node, primary int) {
	mayBeReplaced := r.nodes.WasInterrupted(s.NodeIndex) || r.nodes.ProgramRan()
	if !mayBeReplaced || !r.target.IsCluster() || !r.target.MayFailOver() || len(s.Telling) == 0 {
		return nil, s.NodeIndex
	}
	ctx, cancel := context.WithTimeout(ctx, watch.AskAwayLimit)
	defer cancel()
	now, err := r.target.Cluster.Topology(ctx)
	if err != nil || s.NodeIndex >= len(now.Nodes) {
		return nil, s.NodeIndex
	}
	if owner := now.Owner(s.Telling[0]); owner >= 0 && now.Slots(s.NodeIndex) == 0 {
		r.nodes.Slots.LearnNodes(now.Nodes)
		r.nodes.Slots.Replace(s.NodeIndex, owner)
		return now.Nodes, owner
	}
	return now.Nodes, s.NodeIndex
}

// handoverReporter is an attached cluster that remembers the failovers which it has ordered.
type handoverReporter interface {
	HandedOver(from, to slot.Node) bool
}

// hasReplaced reports whether it was this run or one of its programs that replaced a node by another. In an
// existing cluster, somebody else may have chosen the primary since.
func (r *Runner) hasReplaced(old, primary slot.Node) bool {
	cluster, tells := r.target.Cluster.(handoverReporter)
	return !r.target.Attached() || r.nodes.ProgramRan() || (tells && cluster.HandedOver(old, primary))
}
