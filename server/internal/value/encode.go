package value

import (
	"fmt"

	"slotbench/internal/redis/listpack"
	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/store"
)

// LoopBytes is the size of the largest slot that may be encoded while event loops
// wait for the slot's lock. Encoding a slot of this size takes less than a
// millisecond.
const LoopBytes = 512 << 10

// TypeOf returns the type that Encode uses for an entry in an RDB file. Redis
// 7.0 supports all of these types.
func TypeOf(e store.Entry) rdb.Type {
	switch o := e.Object.(type) {
	case *List:
		return rdb.TypeListNodes
	case *Set:
		return rdb.TypeSet
	case *SortedSet:
		return rdb.TypeSortedSet
	case *Hash:
		return rdb.TypeHash
	case *Stream:
		return rdb.TypeStream2
	case nil:
	default:
		panic(fmt.Sprintf("value: a %T has no RDB encoding", o))
	}
	switch e.Type {
	case store.String:
		return rdb.TypeString
	case store.Hash:
		if e.Form == store.Hashtable {
			return rdb.TypeHash // Redis would load a listpack as one, however long its values
		}
		return rdb.TypeHashListpack
	case store.SortedSet:
		return rdb.TypeSortedSetListpack
	case store.List:
		return rdb.TypeListNodes
	case store.Set:
		if e.Form == store.Intset {
			return rdb.TypeSetIntset
		}
		return rdb.TypeSet // Redis 7.0 does not support packed sets
	}
	panic("value: a type without an RDB encoding: " + e.Type.String())
}

// Encode writes an entry's value to an RDB file. The caller must have written
// the type that TypeOf returns.
func Encode(to *rdb.Encoder, e store.Entry) {
	switch {
	case e.Object != nil:
		encodeObject(to, e.Object)
	case e.Type == store.List:
		to.Count(1)
		to.Node(e.Value, false)
	case e.Type == store.Set && e.Form != store.Intset:
		to.Count(listpack.Len(e.Value))
		encodeElements(to, e.Value)
	case e.Type == store.Hash && e.Form == store.Hashtable:
		to.Count(listpack.Len(e.Value) / 2)
		encodeElements(to, e.Value)
	default:
		to.Text(e.Value)
	}
}

// encodeElements writes each element of a listpack as a string.
func encodeElements(to *rdb.Encoder, lp []byte) {
	var scratch [20]byte
	for at := listpack.First; at < listpack.End(lp); {
		var text []byte
		text, at = listpack.Text(lp, at, scratch[:])
		to.Text(text)
	}
}

// encodeObject writes a large collection.
func encodeObject(to *rdb.Encoder, o store.Object) {
	switch o := o.(type) {
	case *List:
		to.Count(o.Nodes())
		for _, n := range o.nodes() {
			to.Node(n.text(), n.plain)
		}
	case *Set:
		to.Count(o.Len())
		o.Each(func(member []byte) bool { to.Text(member); return true })
	case *SortedSet: // begin with the last member, as Redis does; Redis can then load the set faster
		to.Count(o.Len())
		o.EachFrom(o.Len()-1, true, func(member []byte, score float64) bool { to.Text(member); to.Score(score); return true })
	case *Hash:
		to.Count(o.Len())
		o.Each(func(field, value []byte) bool { to.Text(field); to.Text(value); return true })
	case *Stream:
		encodeStream(to, o)
	}
}

// AppendDump appends a DUMP payload that contains the value of an entry.
func AppendDump(dst []byte, e store.Entry) []byte {
	d := rdb.BeginDump(dst, TypeOf(e))
	Encode(&d.Encoder, e)
	return d.End()
}

// DumpRoom returns the approximate length of an entry's DUMP payload.
func DumpRoom(e store.Entry) int {
	room := rdb.DumpSize(e.Value)
	if e.Object != nil {
		room += int(e.Object.Bytes())
	}
	return room
}
