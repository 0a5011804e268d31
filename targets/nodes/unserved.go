package nodes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// Unserved describes slots that no node serves. Clients can neither read nor
// write their keys.
type Unserved struct {
	Slots   string `json:"slots"`             // in the form "0-99 200"
	Node    string `json:"node,omitempty"`    // the owner, which is down; empty if there is no owner
	Replica string `json:"replica,omitempty"` // a running replica of the owner that has not taken over
}

// String describes the problem and its remedy.
func (u Unserved) String() string {
	switch {
	case u.Replica != "":
		return fmt.Sprintf("slots %s: node %s is down, and its replica %s has not taken over: start the node, or send CLUSTER FAILOVER TAKEOVER to the replica",
			u.Slots, u.Node, u.Replica)
	case u.Node != "":
		return fmt.Sprintf("slots %s: node %s is down, and has no replica that answers: start the node", u.Slots, u.Node)
	}
	return fmt.Sprintf("slots %s: no node owns them: assign them, as redis-cli --cluster fix does", u.Slots)
}

// Unserved returns the slots in a topology that no node serves, grouped by the
// node that should serve them. wanted selects the slots to check; nil means all
// slots.
func (n *Nodes) Unserved(ctx context.Context, t *slot.Topology, wanted *[slot.DefaultCount]bool) (all []Unserved, err error) {
	if t.Slots(slot.NoOwner) == 0 {
		return nil, nil
	}
	view, err := n.firstPrimaryView(ctx, t)
	if err != nil {
		return nil, err
	}
	slots := make([][]slot.Slot, len(view.Failed)+1) // indexed by failed node; the last element is for slots without an owner
	for s := range slot.Slot(slot.DefaultCount) {
		if t.Owner(s) != slot.NoOwner || wanted != nil && !wanted[s] {
			continue
		}
		at := slices.IndexFunc(view.Failed, func(p clusternodes.Primary) bool { return slot.Holds(p.Owned, s) })
		if at < 0 {
			at = len(view.Failed)
		}
		slots[at] = append(slots[at], s)
	}
	for i, some := range slots {
		if len(some) == 0 {
			continue
		}
		u := Unserved{Slots: slot.Text(slot.Ranges(some))}
		if i < len(view.Failed) {
			u.Node = view.Failed[i].Addr()
			for _, r := range view.Replicas {
				if r.Of == view.Failed[i].ID {
					u.Replica = r.Addr()
				}
			}
		}
		all = append(all, u)
	}
	return all, nil
}

// firstPrimaryView returns the view of the first primary that answers.
func (n *Nodes) firstPrimaryView(ctx context.Context, t *slot.Topology) (view clusternodes.View, err error) {
	err = errors.New("the cluster has no primary that answers")
	for i, node := range t.Nodes {
		if node.Away {
			continue
		}
		if view, err = n.View(ctx, i); err == nil {
			return view, nil
		}
	}
	return view, err
}

// UnservedError returns one error for all unserved slots, or nil if there are
// none.
func UnservedError(all []Unserved) error {
	if len(all) == 0 {
		return nil
	}
	return errors.New(strings.Join(lists.Map(all, Unserved.String), "; "))
}
