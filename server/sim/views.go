package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"slotbench/server/internal/gossip"
)

// The time bounds of the invariants, as functions of the node timeout.

// SettleBound returns how long the nodes may disagree after
// all faults have ended. TCP has to retransmit messages. Restarted nodes wait
// before they serve clients. And a primary that was marked as failed, but not
// replaced, counts as healthy again only after two node timeouts.
func SettleBound(timeout time.Duration) time.Duration { return 4*timeout + 8*time.Second }

// TakeoverBound returns how long slots may be without a primary after a
// failure. During that period, the other nodes notice that the primary is
// silent, and inform each other. The primary's replicas wait for their turn,
// and one election may fail.
func TakeoverBound(timeout time.Duration) time.Duration {
	return 2*timeout + 3*time.Second + max(4*timeout, 4*time.Second) + time.Second
}

// MinorityBound returns how long a primary may keep accepting writes once it
// can reach only a minority.
func MinorityBound(timeout time.Duration) time.Duration { return 2*timeout + time.Second }

// excluded holds the flags that no node may set on a live node.
const excluded = gossip.Suspected | gossip.Failed | gossip.Handshake | gossip.NoAddress

// disagreement returns the first difference between the nodes' views, or "" if
// they agree. All nodes must be running.
func (w *world) disagreement() (Invariant, []*process, string) {
	first := w.processes[0]
	epochs := map[uint64]*process{}
	for _, p := range w.processes {
		s := p.machine.Standing()
		if !s.Serves {
			return ViewsConverge, []*process{p}, p.String() + " considers the cluster down"
		}
		if p.machine.HandingOver() { // a replica that has lost a manual election may still win the next one
			return ViewsConverge, []*process{p}, p.String() + " is in a manual failover"
		}
		if s.CurrentEpoch != first.machine.Standing().CurrentEpoch {
			return ViewsConverge, []*process{p, first}, p.String() + " and " + first.String() + " are not in the same epoch"
		}
		if s.Of != "" {
			continue
		}
		if other, taken := epochs[s.ConfigEpoch]; taken {
			return CollisionsEnd, []*process{p, other}, p.String() + " and " + other.String() + " have the same config epoch"
		}
		epochs[s.ConfigEpoch] = p
	}
	expected := byID(first.machine.Members())
	for _, p := range w.processes {
		members := expected
		if p != first {
			members = byID(p.machine.Members())
		}
		if len(members) != len(w.processes) {
			return ViewsConverge, []*process{p}, p.String() + " does not know every node"
		}
		for i := range members {
			seen := w.ids[members[i].ID]
			if seen == nil {
				return ViewsConverge, []*process{p}, p.String() + " knows a node that does not exist"
			}
			if difference := differs(&members[i], &expected[i]); difference != "" {
				return ViewsConverge, []*process{p, first, seen}, p.String() + " and " + first.String() + " disagree on " + difference + " of " + seen.String()
			}
			if seen != p && members[i].Host != seen.host {
				return ViewsConverge, []*process{p, seen}, p.String() + " has an old address of " + seen.String()
			}
			if members[i].Flags&excluded != 0 {
				return ViewsConverge, []*process{p, seen}, p.String() + " thinks that " + seen.String() + " has failed"
			}
		}
	}
	if all := served(w.processes); all != everySlot {
		return ViewsConverge, nil, fmt.Sprintf("%d slots are not served", missing(&everySlot, &all))
	}
	return "", nil, ""
}

// agree reports whether all nodes are running and agree.
func (w *world) agree() bool {
	if slices.ContainsFunc(w.processes, func(p *process) bool { return p.machine == nil || p.asleep }) {
		return false
	}
	_, _, text := w.disagreement()
	return text == ""
}

// byID returns the members in the order of their ids.
func byID(members []gossip.Member) []gossip.Member {
	return slices.SortedFunc(slices.Values(members), func(a, b gossip.Member) int { return cmp.Compare(a.ID, b.ID) })
}

// differs returns the name of a property in which two views of a member differ,
// or "".
func differs(a, b *gossip.Member) string {
	switch {
	case a.ID != b.ID:
		return "the id"
	case a.Of != b.Of:
		return "the role"
	case len(a.Slots) > 0 && a.ConfigEpoch != b.ConfigEpoch:
		return "the config epoch"
	case !slices.Equal(a.Slots, b.Slots):
		return "the slots"
	}
	return ""
}

// served returns the slots that the given processes serve.
func served(group []*process) (all gossip.Slots) {
	for _, p := range group {
		if p.writes.accepting {
			addSlots(&all, p.claim.slots)
		}
	}
	return all
}

// addSlots adds the slots of the second set to the first.
func addSlots(all, more *gossip.Slots) {
	for i, octet := range more {
		all[i] |= octet
	}
}

// subtract removes the slots of the second set from the first.
func subtract(all, less *gossip.Slots) {
	for i, octet := range less {
		all[i] &^= octet
	}
}

// missing returns the number of wanted slots that are not in served.
func missing(wanted, served *gossip.Slots) int {
	count := 0
	for i, octet := range wanted {
		count += bits.OnesCount8(octet &^ served[i])
	}
	return count
}

// everySlot holds all slots.
var everySlot = gossip.Slots(bytes.Repeat([]byte{0xff}, len(gossip.Slots{})))
