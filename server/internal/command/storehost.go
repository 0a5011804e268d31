package command

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// storeHost is the store.Host of a Dispatcher.
type storeHost struct{ d *Dispatcher }

// Custody follows the topology, so it holds for every kind of migration and
// every control plane. It does not depend on whether the cluster is down.
func (h storeHost) Custody(s slot.Slot) store.Custody {
	if h.d.Cluster == nil {
		return store.Owned
	}
	switch m := h.d.Cluster.Map(); {
	case m.Owns(s) || m.Owner(s) == slot.NoOwner:
		return store.Owned
	case m.Peer(s) != slot.NoOwner:
		return store.Shared
	}
	return store.Foreign
}

// NeedsShed reports whether the journal or a migration needs the deletions.
func (h storeHost) NeedsShed(s slot.Slot) bool {
	listening := h.d.departing.Load()
	return h.d.journalRead.Load() || (listening != nil && listening.to.Wants(s) != NoChanges)
}

// Background marks the slot as occupied during the step, so that event loops
// park the clients that need it. These clients get their turn before Background
// returns. Otherwise the next step would lock the slot again before they wake up.
func (h storeHost) Background(s slot.Slot, step func()) {
	one := []lockedSlot{{slot: s}}
	h.d.occupy(one)
	step()
	if resumed := h.d.vacate(one); resumed && h.d.AwaitRound != nil {
		h.d.AwaitRound()
	}
}
