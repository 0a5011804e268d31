package command

import (
	"slices"
	"strconv"

	"slotbench/internal/redis/listpack"
	"slotbench/server/store"
	"slotbench/server/value"
)

// Limits holds the largest sizes at which collections keep their compact
// encodings. The names are those of redis.conf.
type Limits = value.Limits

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

// eachElement calls visit for each element of a list, set or sorted set, in
// order, until visit returns false. visit must not keep an element after it
// returns. If e is the entry of a missing key, eachElement does nothing.
func eachElement(e store.Entry, visit func(element []byte) bool) {
	var scratch [maxIntBytes]byte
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

// collection looks up a key whose value must be of type want. If the key does
// not exist, found is false. If the value has another type, ok is false, and
// collection has replied with an error.
func (c *Context) collection(key []byte, want store.Type) (e store.Entry, found, ok bool) {
	e, found = c.Lookup(key)
	if found && e.Type != want {
		c.WrongType()
		return e, true, false
	}
	return e, found, true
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

// maxPackBytes is the capacity of the largest buffer that recyclePack keeps.
const maxPackBytes = 64 << 10

// recyclePack keeps the buffer in which a command has built a listpack, so that
// the next command can use it again.
func (c *Context) recyclePack(pack []byte) {
	if cap(pack) <= maxPackBytes {
		c.pack = pack
	}
}
