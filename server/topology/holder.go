package topology

import (
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/slot"
)

// Holder holds the present Map of a node. Reading it needs no lock.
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

// Map returns the present topology.
func (h *Holder) Map() *Map { return h.current.Load() }

// Route returns where the commands of a slot must run. A command calls Route
// while it holds the slot's lock, and keeps the lock until its end.
//
// To change a route safely, a goroutine must hold that lock during the change,
// or lock and unlock it afterwards. Then every command that has used the old
// route has ended.
func (h *Holder) Route(s slot.Slot) Route { return h.current.Load().Route(s) }

// Change replaces the present Map by the result of change. If change returns an
// error, the present Map stays. Changes run one at a time. change must not take
// a lock.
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
