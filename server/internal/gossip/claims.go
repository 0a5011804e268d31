package gossip

import (
	"cmp"
	"math/bits"

	"slotbench/internal/redis/slot"
)

// applyClaim applies the slots that a message's sender claims. If another node
// has a newer claim to one of them, it informs the sender.
func (m *Machine) applyClaim(sender *node, msg *Message) {
	primary, claimed := sender.shardPrimary(), cmp.Or(msg.Slots, &noSlots)
	switch {
	case primary == nil:
		return
	case sender == primary && primary.partial: // its last claim lacked some of its slots; this one may contain them again
	case primary.slots == claimed || *primary.slots == *claimed:
		return
	}
	if sender == primary {
		m.acceptClaim(sender, msg.ConfigEpoch, claimed)
	}
	m.correctClaim(sender, msg.ConfigEpoch, claimed)
}

// acceptClaim makes a primary the owner of the slots that it claims. If a slot's
// owner has the same or a higher epoch, the slot stays with its owner.
func (m *Machine) acceptClaim(claimer *node, epoch uint64, claimed *Slots) {
	if claimer == m.self {
		return
	}
	ours := m.self.shardPrimary() // this node or, if it is a replica, its primary
	var lost []slot.Slot          // lost slots in which this node still has keys
	total, taken := 0, 0
	changed := false
	claimer.partial = false
	for i, now := range claimed {
		before := claimer.slots[i]
		total += bits.OnesCount8(now)
		// If the sender no longer claims a slot, it still owns the slot until
		// another node claims it. A wrong redirect is better than a slot
		// without an owner.
		m.unclaimed[i] = m.unclaimed[i]&^(now&before) | before&^now
		claimer.partial = claimer.partial || before&^now != 0
		for more := now &^ before; more != 0; more &= more - 1 {
			s := slot.Slot(i*8 + bits.TrailingZeros8(more))
			owner := m.owner(s)
			if owner != nil && owner != m.self && !owner.is(Failed) && !m.unclaimed.Has(s) && m.peer(s) != nil {
				continue // this node imports the slot from a working owner: an operator decides who gets it
			}
			if owner != nil && !m.unclaimed.Has(s) && owner.epoch >= epoch {
				continue
			}
			if owner == m.self {
				m.open(s, nil)
				switch {
				case m.remains.loading: // Loaded will delete its keys
					m.remains.leaving.Add(s)
				case m.hasKeys(s):
					m.remains.leaving.Add(s)
					lost = append(lost, s)
				}
			}
			if owner != nil && owner == ours {
				taken++
				if ours != m.self && m.hasKeys(s) {
					m.remains.departed.Add(s)
				}
			}
			m.own(s, claimer)
			changed = true
		}
	}
	claimer.adopt(claimed)
	if changed {
		m.topologyChanged()
	}
	if taken > 0 && ours.owned == 0 && (m.settings.ReplicaMigration || total == taken) {
		m.note("Node %s took over this node's last slot: this node becomes its replica.", claimer.id)
		m.follow(claimer)
		return
	}
	m.effects.Lost = append(m.effects.Lost, lost...)
}

// shortenChain ends a chain of replicas: if this node's primary is a replica
// itself, this node follows the primary's own primary instead. After a takeover,
// two nodes may be replicas of each other. Then shortenChain does nothing, and
// an operator has to decide.
func (m *Machine) shortenChain() {
	if primary := m.self.of; primary != nil && primary.of != nil && primary.of != m.self {
		m.note("This node's primary is a replica: this node now follows the primary of that replica, %s.", primary.of.id)
		m.follow(primary.of)
	}
}

// correctClaim sends an Update to the sender if it claims a slot whose owner
// has a newer claim. The owner itself may be unable to reach the sender, for
// example after a partition.
func (m *Machine) correctClaim(sender *node, epoch uint64, claimed *Slots) {
	for s := range each(claimed.without(sender.slots)) {
		owner := m.owner(s)
		if owner == nil || m.unclaimed.Has(s) || owner.epoch <= epoch {
			continue
		}
		msg := m.header(Update)
		msg.Claim = &Claim{owner.id, owner.epoch, m.claimedBy(owner)}
		m.send(sender.out, msg)
		return // the node's later messages will cause the other corrections
	}
}

// claimedBy returns the slots in a primary's last claim. This node's records
// may assign additional slots to that primary: see Machine.unclaimed.
func (m *Machine) claimedBy(owner *node) *Slots {
	if !owner.partial {
		return owner.share()
	}
	return owner.slots.without(&m.unclaimed)
}

// applyUpdate applies a third node's claim, as reported in an Update message.
func (m *Machine) applyUpdate(c *Claim) {
	if c == nil {
		return
	}
	n := m.byID[c.ID]
	if n == nil || n == m.self {
		return
	}
	if n.epoch >= c.Epoch {
		m.concedeReported(n, c)
		return
	}
	m.promote(n)
	n.epoch = c.Epoch
	m.save()
	m.mapChanged()
	slots := cmp.Or(c.Slots, &noSlots)
	m.acceptClaim(n, c.Epoch, slots)
}

// follow makes this node a replica of a primary. Call it only when this node
// owns no slot.
func (m *Machine) follow(primary *node) {
	if m.self.is(Primary) {
		m.self.flags = m.self.flags&^(Primary|MigratesTo) | Replica
		m.closeSlotsWith(nil)
	}
	m.join(m.self, primary)
	if primary.shardID != "" {
		m.self.shardID = primary.shardID
	}
	m.copyFrom(primary)
	m.abandonHandover()
	m.remains = remains{loading: m.remains.loading} // its primary decides which slots this node holds
	m.election = election{}                         // the votes were for replacing another primary
	m.topologyChanged()
}
