package nodes

import (
	"slices"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// side is what one of the two primaries of a move says of the slot.
type side struct {
	node int // its index
	view clusternodes.View
	keys int64 // in all databases; a side whose keys are unknown does not exist

	shard []string // ids of the servers that it has replaced, or that could replace it
}

func (d side) id() string { return d.view.Myself }

func (d side) epoch() uint64 { return d.view.OwnEpoch() }

func (d side) claims(s slot.Slot) bool { return d.view.Claims(s) }

func (d side) hasOpen(s slot.Slot) bool {
	_, open := d.view.Open[s]
	return open
}

// hasImported reports whether the side imports a slot, and has keys of it.
func (d side) hasImported(s slot.Slot) bool { return d.keys > 0 && d.hasOpen(s) && !d.claims(s) }

// remedy is the next step towards the end of an unfinished move.
type remedy int

const (
	ended        remedy = iota // the owner has all keys, and the slot is open nowhere
	findOwner                  // neither side claims the slot
	awaitGossip                // the servers are about to settle it themselves
	tellOther                  // the other side names a wrong owner, perhaps itself
	leaveToThird               // another tool moves the slot from the owner to a third node
	finishMove                 // the other side has keys: it gets the rest, and then the slot
	closeOther                 // the other side has the slot open; once it has not, no key can arrive there
	closeOwner                 // only the owner has the slot open
)

// nextRemedy decides how an unfinished move goes on. It also returns which side
// owns the slot, and which does not. No remedy leaves a key on a node that
// does not own the slot, or takes the slot from a node that has keys of it.
//
// Keys that have reached the other side never return, because clients may have
// been sent after them.
func nextRemedy(s slot.Slot, source, destination side) (next remedy, owner, other side) {
	owner, other = source, destination
	switch {
	case !source.claims(s) && !destination.claims(s):
		return findOwner, owner, other
	case source.id() == destination.id(): // one has become a replica of the other
		if owner.hasOpen(s) {
			return closeOwner, owner, other
		}
		return ended, owner, other
	case source.claims(s) && destination.claims(s):
		if source.keys > 0 && destination.keys > 0 {
			return awaitGossip, owner, other
		}
		if destination.keys > 0 || source.keys == 0 && destination.epoch() >= source.epoch() {
			owner, other = destination, source
		}
		return tellOther, owner, other
	case destination.claims(s):
		owner, other = destination, source
	}
	switch {
	case thirdNode(s, owner, other) != "":
		return leaveToThird, owner, other
	case other.view.Owner(s) != owner.id():
		return tellOther, owner, other
	case other.keys > 0:
		return finishMove, owner, other
	case other.hasOpen(s):
		return closeOther, owner, other
	case owner.hasOpen(s):
		return closeOwner, owner, other
	}
	return ended, owner, other
}

// thirdNode returns the id of the primary to which the owner is moving a slot,
// unless that is the other side. It returns "" if there is none. A slot may also
// be open towards a node that was replaced; such a node does not count.
func thirdNode(s slot.Slot, owner, other side) string {
	peer, isPrimary := owner.view.Primary(owner.view.Open[s])
	if !isPrimary || slices.Contains(slices.Concat(owner.shard, other.shard, []string{owner.id(), other.id()}), peer.ID) {
		return ""
	}
	return peer.ID
}
