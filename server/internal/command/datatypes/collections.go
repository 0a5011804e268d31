package datatypes

import (
	"slices"
	"strconv"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// edit applies e to the listpack of a key, and returns the new listpack. lp is
// the old one. Both belong to the table.
func edit(t store.Table, key, lp []byte, e listpack.Edit) []byte {
	before := len(lp)
	after := before + e.Grow()
	room := t.Resize(key, max(before, after), store.Plain)
	e.Apply(room, before)
	if after < len(room) {
		return t.Resize(key, after, store.Plain)
	}
	return room
}

// EachElement calls visit for each element of a list, set or sorted set, in
// order, until visit returns false. visit must not keep an element after it
// returns. If e is the entry of a missing key, EachElement does nothing.
func EachElement(e store.Entry, visit func(element []byte) bool) {
	var scratch [handler.MaxIntBytes]byte
	switch o := e.Object.(type) {
	case *value.List:
		o.Each(visit)
		return
	case *value.Set:
		o.Each(visit)
		return
	}
	switch {
	case e.Type == store.SortedSet:
		z := zsetOf(e)
		z.eachFrom(0, func(member []byte, _ float64) bool { return visit(member) })
	case len(e.Value) == 0:
	case e.Type == store.Set && e.Form == store.Intset:
		for i := range value.IntsetLen(e.Value) {
			if !visit(strconv.AppendInt(scratch[:0], value.IntsetAt(e.Value, i), 10)) {
				return
			}
		}
	default:
		for at := listpack.First; at < listpack.End(e.Value); {
			var v listpack.Value
			v, at = listpack.Read(e.Value, at)
			if !visit(v.Bytes(scratch[:])) {
				return
			}
		}
	}
}

// lookupCollection looks up a key whose value must be of type want. If the key does
// not exist, found is false. If the value has another type, ok is false, and
// lookupCollection has replied with an error.
func lookupCollection(c *handler.Call, key []byte, want store.Type) (e store.Entry, found, ok bool) {
	loaded, ok := loadCollection(c, key, want)
	return *loaded, loaded.Type != store.None, ok
}

// loadCollection works like lookupCollection, but its result is that of
// Call.Load.
func loadCollection(c *handler.Call, key []byte, want store.Type) (e *store.Entry, ok bool) {
	e = c.Load(key)
	if e.Type != want && e.Type != store.None {
		c.WrongType()
		return e, false
	}
	return e, true
}

// finishChange must be called after a command has changed a large value in
// place. It deletes the key if the value is now empty.
func finishChange(table store.Table, key []byte, changed, empty bool) {
	switch {
	case empty:
		table.Delete(key)
	case changed:
		table.Changed(key)
	}
}

// repack replaces count elements of the listpack lp, starting at byte offset
// `at`, with the elements in `add`. The caller must own lp, which may be
// reallocated.
func repack(lp []byte, at, count int, add ...[]byte) []byte {
	edit, before := listpack.Splice(lp, at, count, add...), len(lp)
	if grow := edit.Grow(); grow > 0 {
		lp = slices.Grow(lp, grow)[:before+grow]
	}
	edit.Apply(lp, before)
	return lp[:before+edit.Grow()]
}
