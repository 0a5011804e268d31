// The functions in this file decide whether a configuration may be pushed. They
// contact no server.
//
// A node deletes the keys of every slot that a configuration takes from it, and
// answers OK. So only the node itself can say that it no longer needs a slot,
// and only the new owner can say that the keys have arrived.

package dflycluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// ErrRefused means that a configuration was sent to no node, because it would
// have deleted keys or hidden them from clients.
var ErrRefused = errors.New("the configuration was not pushed")

// checkHarmless returns an error that wraps ErrRefused if a configuration with
// the given owners would make a server lose keys. It skips servers whose state
// is unknown; they must not get the configuration.
func checkHarmless(t *slot.Topology, reports []report) error {
	next := ownersIn(t)
	states := map[string]state{}
	for _, r := range reports {
		if s, err := r.state.Get(); err == nil {
			states[r.ID] = s.withRanges(r.ID, next)
		}
	}
	servedBy := make([]string, len(next))
	for id, s := range states {
		for served := range slot.In(s.served()) {
			if id == next[served] || servedBy[served] == "" {
				servedBy[served] = id
			}
		}
	}
	for _, r := range reports {
		s := states[r.ID]
		if taken := where(s.served(), func(s slot.Slot) bool { return next[s] != r.ID }); len(taken) > 0 {
			return fmt.Errorf("%w: %s serves slots %s, and would delete their keys", ErrRefused, r.Addr(), slot.Text(taken))
		}
		if last := where(s.owned(), func(s slot.Slot) bool { return next[s] != r.ID && servedBy[s] != next[s] }); len(last) > 0 {
			return fmt.Errorf("%w: %s would delete its keys of slots %s, and their new owner does not confirm that it has them",
				ErrRefused, r.Addr(), slot.Text(last))
		}
		for _, m := range s.finished {
			back := where(m.Ranges, func(s slot.Slot) bool { return next[s] == r.ID })
			if _, answered := states[m.Peer]; !m.Incoming && !answered && len(back) > 0 {
				return fmt.Errorf("%w: %s would take back slots %s from a node that does not answer, and may have newer keys",
					ErrRefused, r.Addr(), slot.Text(back))
			}
		}
	}
	return nil
}

// withRanges fills in the slots of finished migrations, which older versions of
// Dragonfly do not report. It takes them to be the slots that the next
// configuration moves between the same two nodes.
func (s state) withRanges(id string, next []string) state {
	s.finished = slices.Clone(s.finished)
	for i, m := range s.finished {
		if len(m.Ranges) > 0 {
			continue
		}
		from, to := id, m.Peer
		if m.Incoming {
			from, to = to, from
		}
		source, _ := s.view.Primary(from)
		s.finished[i].Ranges = where(source.Owned, func(s slot.Slot) bool { return next[s] == to })
	}
	return s
}

// checkAgreed returns an error unless all primaries have the same configuration.
// They may differ in the slots of a finished migration, because the
// configuration that closes it reaches one node after the other.
// closing holds more slots in which they may differ.
func checkAgreed(reports []report, closing ...slot.Range) error {
	states := make([]state, len(reports))
	for i, r := range reports {
		s, err := r.state.Get()
		if err != nil {
			return err
		}
		if len(s.view.Primaries) == 0 {
			return fmt.Errorf("%w: %s has none", errDiffer, r.Addr())
		}
		states[i] = s
		closing = slices.Concat(closing, s.migrated(true), s.migrated(false))
	}
	all := []slot.Range{{First: 0, Last: slot.Slot(slot.DefaultCount - 1)}}
	first := states[0].owners()
	for i, s := range states {
		owners := s.owners()
		if differ := where(all, func(s slot.Slot) bool { return owners[s] != first[s] && !slot.Holds(closing, s) }); len(differ) > 0 {
			return fmt.Errorf("%w: %s and %s name different owners for slots %s",
				errDiffer, reports[0].Addr(), reports[i].Addr(), slot.Text(differ))
		}
		if a, b := members(states[0].view), members(s.view); a != b {
			return fmt.Errorf("%w: %s names the servers %s, and %s names %s", errDiffer, reports[0].Addr(), a, reports[i].Addr(), b)
		}
	}
	return nil
}

var errDiffer = errors.New("the nodes have different configurations")

// members returns the servers of a view as text, in an order that does not
// depend on the view.
func members(v clusternodes.View) string {
	names := lists.Map(v.Primaries, func(p clusternodes.Primary) string { return p.ID })
	for _, r := range v.Replicas {
		names = append(names, r.ID+" (replica of "+r.Of+")")
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// asClaimed returns a topology in which each node has the slots that it says it
// serves. A slot that its owner in t disowns, and that nobody claims, goes to
// the node that this owner names.
func asClaimed(t *slot.Topology, reports []report) *slot.Topology {
	t = t.Clone()
	index := map[string]int{}
	for i, node := range t.Nodes {
		index[node.ID] = i
	}
	for _, r := range reports {
		if s, err := r.state.Get(); err == nil {
			owners := s.owners()
			for owned := range slot.In(t.Owned(index[r.ID])) {
				if named, listed := index[owners[owned]]; listed {
					t.SetOwner(owned, named)
				}
			}
		}
	}
	for _, r := range reports {
		if s, err := r.state.Get(); err == nil {
			for _, served := range s.served() {
				t.SetRange(served, index[r.ID])
			}
		}
	}
	return t
}

// common returns the topology on which nodes that differ can be brought to
// agree without a loss. It is known if each slot is served by exactly one node,
// and all nodes name the same servers.
func common(t *slot.Topology, reports []report) known.Value[*slot.Topology] {
	servers := map[string]bool{}
	served := 0
	for _, r := range reports {
		s, err := r.state.Get()
		if err != nil {
			return known.Not[*slot.Topology](err)
		}
		servers[members(s.view)] = true
		served += lists.SumOf(s.served(), slot.Range.Len)
	}
	if len(servers) != 1 || served != int(t.Count()) {
		return known.Not[*slot.Topology](errDiffer)
	}
	t = asClaimed(t, reports)
	return known.Of(t, checkHarmless(t, reports))
}
