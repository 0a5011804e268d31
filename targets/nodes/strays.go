package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// Stray describes keys on a primary that neither owns nor imports their slot. No
// client reads them, and no node reports anything wrong.
type Stray struct {
	Slot slot.Slot
	Node int   // index of the primary
	Keys int64 // in all databases
}

// Strays asks every primary for keys in the slots of others. It leaves out slots
// that are moving.
func (n *Nodes) Strays(ctx context.Context) ([]Stray, error) {
	var mu sync.Mutex
	var all []Stray
	err := n.each(func(i int, node node) error {
		if node.passive {
			return nil
		}
		slots := slices.Collect(slot.In([]slot.Range{{First: 0, Last: slot.Slot(slot.DefaultCount - 1)}}))
		var found []Stray
		var err error
		for range 2 { // a slot may have been moving while it was first counted
			if found, err = node.strays(ctx, i, slots); err != nil || len(found) == 0 {
				return err
			}
			slots = lists.Map(found, func(s Stray) slot.Slot { return s.Slot })
		}
		mu.Lock()
		defer mu.Unlock()
		all = append(all, found...)
		return nil
	})
	slices.SortFunc(all, func(a, b Stray) int { return cmp.Or(cmp.Compare(a.Slot, b.Slot), cmp.Compare(a.Node, b.Node)) })
	return all, err
}

// strays returns the strays of the node with index i in the given slots.
func (n node) strays(ctx context.Context, i int, slots []slot.Slot) (found []Stray, err error) {
	tasks, err := n.atomicMigrations(ctx)
	if err != nil {
		return nil, err
	}
	view, err := n.view(ctx)
	if err != nil || view.IsReplica() {
		return nil, err
	}
	own, _ := view.Primary(view.Myself)
	slots = slices.DeleteFunc(slots, func(s slot.Slot) bool {
		_, open := view.Open[s]
		return open || slot.Holds(own.Owned, s) || slices.ContainsFunc(tasks, func(t Transit) bool { return t.Holds(s) })
	})
	counts, err := n.countEverywhere(ctx, slots)
	if err != nil {
		return nil, err
	}
	for j, keys := range counts {
		if keys > 0 {
			found = append(found, Stray{slots[j], i, keys})
		}
	}
	return found, nil
}

// ErrStrays means that a cluster has strays.
var ErrStrays = errors.New("no client can read them")

// CheckStrays returns an error that wraps ErrStrays if the cluster has strays.
// Any other error means that this is unknown.
func (n *Nodes) CheckStrays(ctx context.Context) error {
	if _, err := n.Topology(ctx); err != nil {
		return err
	}
	strays, err := n.Strays(ctx)
	if len(strays) == 0 {
		return err
	}
	first := n.node(strays[0].Node)
	return fmt.Errorf("an unfinished move has left %s on nodes that do not own their slots, such as slot %d on %s: %w. %s",
		human.Counted(lists.SumOf(strays, func(s Stray) int64 { return s.Keys }), "key"),
		strays[0].Slot, first.Addr(), ErrStrays, first.strayAdvice(ctx))
}

// strayAdvice returns the command that sends a node's strays to the owners of
// their slots.
func (n node) strayAdvice(ctx context.Context) string {
	return fmt.Sprintf("To send them to their slot's owner: %s --cluster-search-multiple-owners", n.fixCommand(ctx))
}
