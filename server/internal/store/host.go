package store

import "slotbench/internal/redis/slot"

// Host is the server that uses a Store. It knows what the store does not: who
// owns a slot, who reads the deletions, and who waits for a lock.
type Host interface {
	// Custody says which expired keys of a slot the store may delete. It must
	// not take a lock.
	Custody(s slot.Slot) Custody
	// NeedsShed reports whether the OnShed callback has any use for the keys of
	// a slot, which is locked.
	NeedsShed(s slot.Slot) bool
	// Background calls step, which locks and unlocks a slot. See Store.Step.
	Background(s slot.Slot, step func())
}

// Custody says which expired keys of a slot the store may delete. The keys that
// it keeps are invisible.
type Custody uint8

// The values of Custody.
const (
	// Owned is for the node's own slots. The store deletes any expired key.
	Owned Custody = iota
	// Shared is for a slot that is arriving key by key. The store deletes an
	// expired key only if a command looks it up. The command has then seen the
	// key as absent, and the replicas must do so too.
	Shared
	// Foreign is for a slot whose keys are copies. The store deletes none,
	// since the owner may have extended a key's life, or have a slower clock.
	Foreign
)

// SetHost sets the server that uses the store.
func (a *Arena) SetHost(h Host) { a.host.Store(&h) }

// noHost is the Host of an Arena until SetHost is called.
type noHost struct{}

func (noHost) Custody(slot.Slot) Custody           { return Owned }
func (noHost) NeedsShed(slot.Slot) bool            { return true }
func (noHost) Background(_ slot.Slot, step func()) { step() }

// custody says which of the table's expired keys may be deleted.
func (t *table) custody() Custody {
	a := t.shard.arena
	if a.retains.Load() {
		return Foreign
	}
	return (*a.host.Load()).Custody(t.slot)
}

// Step locks a slot for one step of background work. See Store.
func (a *Arena) Step(s slot.Slot, nowMillis int64, do func(Table)) {
	(*a.host.Load()).Background(s, func() {
		defer a.Unlock(s)
		do(a.Lock(s, nowMillis))
	})
}
