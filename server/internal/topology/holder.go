package topology

import (
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/slot"
)

// Holder holds a node's current Map. Reading it needs no lock.
type Holder struct {
	changing sync.Mutex
	current  atomic.Pointer[Map]
	changed  atomic.Pointer[func()]
}

// OnChange sets a function that is called after every change. The caller of
// Change may hold a slot's lock, so the function must neither take a lock nor
// wait.
func (h *Holder) OnChange(changed func()) { h.changed.Store(&changed) }

// NewHolder returns a Holder that holds m.
func NewHolder(m *Map) *Holder {
	h := &Holder{}
	h.current.Store(m)
	return h
}

// Map returns the current topology.
func (h *Holder) Map() *Map { return h.current.Load() }

// Route returns where the commands of a slot must run. A command calls Route
// while it holds the slot's lock, and keeps the lock until it finishes.
//
// To change a route safely, a goroutine must hold that lock during the change,
// or lock and unlock it afterwards. Then every command that has used the old
// route has ended.
func (h *Holder) Route(s slot.Slot) Route { return h.current.Load().Route(s) }

// Change replaces the current Map with the result of the given function. If the
// function returns an error, the Map is left as it is. Changes run one at a
// time. The function must not take a lock.
func (h *Holder) Change(change func(*Map) (*Map, error)) error {
	h.changing.Lock()
	defer h.changing.Unlock()
	next, err := change(h.current.Load())
	if err != nil {
		return err
	}
	h.current.Store(next)
	if changed := h.changed.Load(); changed != nil {
		(*changed)()
	}
	return nil
}
