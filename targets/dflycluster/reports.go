// The functions in this file ask every server what it believes. The servers of
// these clusters never tell each other who owns a slot, so one that missed a
// configuration keeps its old view for good.

package dflycluster

import (
	"context"
	"slices"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// report is what one server says about the cluster.
type report struct {
	slot.Node
	state known.Value[state]
}

// state is a server's configuration and its migrations.
type state struct {
	view     clusternodes.View   // the zero View if the server has no configuration
	finished []inspect.Migration // have finished, but the configuration still names their source
}

// askPrimaries returns the reports of the nodes with the given indexes.
func (c *Cluster) askPrimaries(ctx context.Context, indexes []int) []report {
	list := c.Nodes.List()
	reports, _ := fanout.Map(ctx, indexes, fanout.NoTimeout, func(ctx context.Context, _, node int) (report, error) {
		return report{list[node], known.Of(c.stateOf(ctx, node))}, nil
	})
	return reports
}

// stateOf asks a node for its state. It asks for the view last, so that a
// migration that is closed in between appears in at least one of the replies.
func (c *Cluster) stateOf(ctx context.Context, node int) (state, error) {
	migrations, err := c.Migrations(ctx, node)
	if err != nil && !IsUnconfigured(err) {
		return state{}, err
	}
	view, err := c.Nodes.View(ctx, node)
	if err != nil && !IsUnconfigured(err) {
		return state{}, err
	}
	return state{view, slices.DeleteFunc(migrations, func(m inspect.Migration) bool { return m.State != inspect.Finished })}, nil
}

// askReplicas returns the reports of replicas, which have no migrations.
func (c *Cluster) askReplicas(ctx context.Context, replicas []nodes.DflyReplica) []report {
	reports, _ := fanout.Map(ctx, replicas, fanout.NoTimeout, func(ctx context.Context, _ int, replica nodes.DflyReplica) (report, error) {
		one := c.Nodes.Beside(replica.Node)
		defer one.Close()
		view, err := one.View(ctx, 0)
		if IsUnconfigured(err) {
			err = nil
		}
		return report{replica.Node, known.Of(state{view: view}, err)}, nil
	})
	return reports
}

// IsUnconfigured reports whether an error is Dragonfly's reply before its first
// configuration.
func IsUnconfigured(err error) bool {
	return nodes.IsErrorReply(err) && strings.Contains(err.Error(), "Cluster is not yet configured")
}

// owned returns the slots that the server's own configuration gives it. It
// holds their keys, even if they have migrated.
func (s state) owned() []slot.Range {
	myself, _ := s.view.Primary(s.view.Myself)
	return myself.Owned
}

// migrated returns the slots that have arrived at the server (incoming) or left
// it, and that no configuration has given to their new owner yet.
func (s state) migrated(incoming bool) (ranges []slot.Range) {
	for _, m := range s.finished {
		if m.Incoming == incoming {
			ranges = append(ranges, m.Ranges...)
		}
	}
	return ranges
}

// served returns the slots for which the server takes writes.
func (s state) served() []slot.Range {
	left := s.migrated(false)
	return append(where(s.owned(), func(owned slot.Slot) bool { return !slot.Holds(left, owned) }), s.migrated(true)...)
}

// owners returns the id of each slot's owner in the server's view, or "".
func (s state) owners() []string {
	ids := make([]string, slot.DefaultCount)
	for _, primary := range s.view.Primaries {
		for owned := range slot.In(primary.Owned) {
			ids[owned] = primary.ID
		}
	}
	return ids
}

// ownersIn returns the id of each slot's owner in a topology, or "".
func ownersIn(t *slot.Topology) []string {
	ids := make([]string, t.Count())
	for s := range ids {
		if owner := t.Owner(slot.Slot(s)); owner != slot.NoOwner {
			ids[s] = t.Nodes[owner].ID
		}
	}
	return ids
}

// where returns those slots of some ranges for which a condition holds.
func where(ranges []slot.Range, holds func(slot.Slot) bool) []slot.Range {
	var found []slot.Slot
	for s := range slot.In(ranges) {
		if holds(s) {
			found = append(found, s)
		}
	}
	return slot.Ranges(found)
}
