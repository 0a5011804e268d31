package command

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// host is the handler.Host of a Context. The interface documents its methods.
type host struct{ c *Context }

func (h host) CommandName() string { return h.c.Command.full }
func (h host) Writes() bool        { return h.c.Command.Flags&Write != 0 }
func (h host) Proto() int          { return h.c.Client.Proto }
func (h host) InScript() bool      { return h.c.mode == InScript || h.c.mode == InReadOnlyScript }
func (h host) Replayed() bool      { return h.c.trusted }
func (h host) InCluster() bool     { return h.c.Router != nil }
func (h host) Limits() *Limits     { return h.c.Node.Limits() }
func (h host) LongestValue() int   { return h.c.longestValue }
func (h host) PlainBytes() int     { return int(h.c.plainBytes.Load()) }

func (h host) GrowReply(out []byte, size int) ([]byte, bool) { return h.c.growReply(out, size) }

func (h host) Lookup(key []byte) (e store.Entry, found bool) {
	table := h.c.TableOf(key)
	if h.c.Client.NoTouch {
		e, found = table.Peek(key)
	} else {
		e, found = table.Get(key)
	}
	h.c.countLookup(found)
	return e, found
}

func (h host) Load(key []byte) {
	var found bool
	if table := h.c.TableOf(key); h.c.Client.NoTouch {
		h.c.Loaded, found = table.Peek(key)
	} else {
		found = table.Load(key, &h.c.Loaded)
	}
	h.c.countLookup(found)
}

func (h host) String(key []byte) (value []byte, found, ok bool) {
	var kind store.Type
	if table := h.c.TableOf(key); h.c.Client.NoTouch {
		var e store.Entry
		e, found = table.Peek(key)
		value, kind = e.Value, e.Type
	} else {
		value, kind, found = table.GetString(key)
	}
	h.c.countLookup(found)
	if found && kind != store.String {
		h.c.WrongType()
		return nil, true, false
	}
	return value, found, true
}

func (h host) LockedTable(key []byte) store.Table { return h.c.tableOf(h.Slots().Of(key)) }
func (h host) Slots() slot.Count                  { return h.c.Store.Count() }
func (h host) Holds(s slot.Slot) bool             { return h.c.holds(s) }
func (h host) LockMore(slots []slot.Slot) bool    { return h.c.lockMore(slots) }
func (h host) InFlight(key []byte) bool           { return h.c.Flights.Await(key, func() {}) }

func (h host) Recording() bool { return h.c.recording() }
func (h host) NoEffect()       { h.c.unit.named = true }

func (h host) NextEffect() *[]byte {
	if !h.c.recording() {
		return nil
	}
	h.c.recordExpired()
	h.c.unit.named = true
	return h.c.unit.next()
}

func (h host) BeginWrite() bool {
	if h.c.alert.Load()&alertPaused != 0 && !h.c.trusted {
		return false
	}
	h.c.preserve(h.c.slots)
	return true
}

func (h host) Block(kind store.Type, timeoutMillis int64, keys [][]byte, ifGone string) bool {
	return h.c.block(kind, timeoutMillis, keys, ifGone)
}

func (h host) Woken() [][]byte {
	if h.c.mode != Retried {
		return nil
	}
	return h.c.readyKey[:]
}
