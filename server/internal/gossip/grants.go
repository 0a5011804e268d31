package gossip

import (
	"slices"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// A node that has granted slots to the target of a migration does not know who owns
// them. If it guessed, both nodes could confirm writes, and those of the lower epoch
// would be lost. So the grant stays in the node's file until one of these happens:
//
//   - Another node claims the slots.
//   - The target answers without claiming them, when it may no longer take them.
//   - A replica replaces the target, or an operator removes it with CLUSTER FORGET.
//
// That the target has failed is not enough: it may return with the slots and their
// latest writes. Meanwhile, the migration holds back writes to the slots. A restart ends
// the migration, so a node that finds a grant in its file serves no keys instead.
//
// The node still claims the slots, so the target needs a higher epoch. Therefore a grant
// names the node's epoch, and the node keeps that epoch while the grant lasts. If it needs
// a higher one to take slots from another node, that has to wait.

// denialsNeeded is the number of pongs that show that the target has not taken the slots.
// The first may have been written long ago. The second answers a later ping.
const denialsNeeded = 2

// grant is a Grant whose outcome is unknown.
type grant struct {
	Grant
	restored bool  // it comes from the file
	expires  int64 // when the target may no longer take the slots; 0: not set yet
	denials  int   // pongs since then in which the target has not claimed them
}

// Grant records that another node may take slots of this node. Tell that node only
// after the step's effects, and confirm no write to the slots while they are Undecided.
// Grant returns the lowest epoch under which the slots may be taken.
func (m *Machine) Grant(l Local, target string, slots []slot.Slot) (least uint64, err error) {
	m.begin(l)
	defer m.end()
	if slices.ContainsFunc(slots, m.Undecided) {
		return 0, refuse("The outcome of an earlier migration of the slots is not known yet")
	}
	// Nodes that grant slots in a circle would wait for each other if their epochs were all
	// equal. Every circle has a step to a higher id and one to a lower id, so they differ.
	for m.remains.arriving != noSlots && len(m.grants) == 0 && (m.self.epoch%2 == 0) != (m.self.id < target) {
		m.takeNewEpoch()
	}
	m.grants = append(m.grants, &grant{Grant: Grant{Target: target, Slots: slot.Ranges(slots)}})
	m.saveHandover()
	return m.self.epoch + 1, nil
}

// PrepareClaim gives this node an epoch for TakeSlots. least is the result of the old
// owner's Grant, or 0 if that is unknown. PrepareClaim returns false while this node's own
// grants keep its epoch too low.
func (m *Machine) PrepareClaim(l Local, least uint64) bool {
	m.begin(l)
	defer m.end()
	if len(m.grants) > 0 {
		return least != 0 && m.self.epoch >= least
	}
	m.observeEpoch(least)
	m.takeHighestEpoch()
	return true
}

// Undecided reports whether this node has granted a slot, and does not know yet whether
// it was taken.
func (m *Machine) Undecided(s slot.Slot) bool {
	return slices.ContainsFunc(m.grants, func(g *grant) bool { return slot.Holds(g.Slots, s) })
}

// saveHandover is like m.save, for a change that no other node could report again.
func (m *Machine) saveHandover() {
	m.save()
	m.effects.Handover = true
}

// within returns the slots of a grant that are in a set, which may be nil.
func (g *grant) within(set *Slots) (slots []slot.Slot) {
	for s := range slot.In(g.Slots) {
		if set != nil && set.Has(s) {
			slots = append(slots, s)
		}
	}
	return slots
}

func (g *grant) expired(now int64) bool { return g.expires != 0 && now > g.expires }

// askTargets pings the targets of expired grants.
func (m *Machine) askTargets() {
	for _, g := range m.grants {
		if g.expires == 0 {
			g.expires = m.now() + topology.GrantMillis
		}
		if n := m.byID[g.Target]; n != nil && n.pingSent == 0 && g.expired(m.now()) {
			m.ping(n.out, Ping)
		}
	}
}

// countDenial handles a node's answer to a ping. It counts only if the node has its own
// link to this one: had it passed the slots on, it would say so there, in an Update.
func (m *Machine) countDenial(sender *node, pong *Message) {
	for _, g := range m.grants {
		claims := pong.Of != m.self.id && len(g.within(pong.Slots)) > 0
		if g.Target == sender.id && g.expired(m.now()) && sender.in != nil && !claims {
			g.denials++
		}
	}
}

// concedeReported handles a third node's report of a claim under an epoch that this node
// knows already. That can be news, since a target chooses its epoch before the handover.
func (m *Machine) concedeReported(n *node, c *Claim) {
	for _, g := range m.grants {
		if g.Target == n.id && c.Epoch == n.epoch {
			m.concede(n, c.Epoch, g.within(c.Slots))
		}
	}
}

// settleGrants removes the grants whose outcome is known.
func (m *Machine) settleGrants() {
	m.grants = slices.DeleteFunc(m.grants, func(g *grant) bool {
		switch target := m.byID[g.Target]; {
		case len(g.within(m.self.slots)) == 0:
		case g.denials >= denialsNeeded:
			m.note("Node %s has not taken the slots that it was granted.", g.Target)
		case g.expired(m.now()) && (target == nil || m.wasReplaced(target)):
			m.note("Node %s is gone: this node keeps the slots that it had granted to it.", g.Target)
			m.takeHighestEpoch() // in case it returns with a claim
		default:
			return false
		}
		m.topologyChanged()
		return true
	})
}

// wasReplaced reports whether a node has failed, and another of its shard has taken over.
func (m *Machine) wasReplaced(n *node) bool {
	return n.is(Failed) && n.owned == 0 && n.shardID != "" && slices.ContainsFunc(m.nodes, func(other *node) bool {
		return other.shardID == n.shardID && other.owned > 0 && other.epoch > n.epoch
	})
}

// doubt returns why a grant from before the node's start keeps it from serving, or "".
func (m *Machine) doubt() string {
	for _, g := range m.grants {
		if g.restored {
			return "this node was handing slots over when it stopped, and waits to learn whether node " + g.Target +
				" took them. Start that node or, if it is lost, send CLUSTER FORGET with its id"
		}
	}
	return ""
}
