package value

import (
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/server/internal/store"
)

// types maps the kinds of values in RDB files to the store's types.
var types = map[rdb.Kind]store.Type{
	rdb.String: store.String, rdb.List: store.List, rdb.Set: store.Set, rdb.SortedSet: store.SortedSet, rdb.Hash: store.Hash,
	rdb.Stream: store.Stream,
}

// ReadDump returns the value in a DUMP payload as an entry. If it fails,
// RESTORE sends the error message to the client with the prefix "ERR ".
func ReadDump(payload []byte, l *Limits) (e store.Entry, err error) {
	if text, plain := rdb.PlainText(payload); plain {
		return store.Entry{Type: store.String, Value: text}, nil
	}
	var v rdb.Value
	if rdb.KindOf(payload) == rdb.Stream {
		built := NewStreamBuilder()
		v.Large = func(rdb.Kind) rdb.Visitor { return built }
		if err := v.ReadDump(payload); err != nil {
			return e, err
		}
		s, err := built.Stream()
		return store.Entry{Type: store.Stream, Object: s}, err
	}
	if err := v.ReadDump(payload); err != nil {
		return e, err
	}
	return Decode(&v, l), nil
}

// Decode returns a value from an RDB file as an entry. A collection within the
// limits becomes packed, even if it was not packed in the file. A String uses
// the memory of v.
func Decode(v *rdb.Value, l *Limits) (e store.Entry) {
	e.Type = types[v.Kind]
	if v.Kind == rdb.String {
		e.Value = v.Text(0)
		return e
	}
	if v.Kind == rdb.Set && v.Len() <= l.SetIntsetEntries {
		if set, ok := intsetOf(v); ok {
			e.Form, e.Value = store.Intset, set
			return e
		}
	}
	if l.packs(v) {
		lp := v.Listpack(AppendPackedScore)
		if v.Kind != rdb.List || len(lp) <= PackedListBytes && !ListFill(l.ListSize).Exceeded(len(lp), v.Len()) {
			e.Value = lp
			return e
		}
	}
	if v.Kind == rdb.Hash && v.Len() <= l.HashEntries && PacksHashtable(v.Len(), v.TextBytes()) {
		e.Form, e.Value = store.Hashtable, v.Listpack(nil)
		return e
	}
	made := newLarge(v.Kind, l)
	v.Visit(&made)
	e.Object = made.object
	return e
}

// packs reports whether a collection is small enough to be packed. For a list,
// it checks only the total length of the elements. Decode checks the other
// limits.
func (l *Limits) packs(v *rdb.Value) bool {
	fits := func(entries, valueBytes int) bool {
		return v.Len() <= entries && (v.Packed || v.LongestBytes() <= valueBytes)
	}
	switch v.Kind {
	case rdb.Hash:
		return fits(l.HashEntries, l.HashValueBytes)
	case rdb.Set:
		return fits(l.SetEntries, l.SetValueBytes)
	case rdb.SortedSet:
		return fits(l.SortedSetEntries, l.SortedSetValueBytes)
	}
	return v.TextBytes() <= PackedListBytes
}

// intsetOf returns a set as an intset. ok is false if a member is not a 64-bit
// integer.
func intsetOf(v *rdb.Value) (is []byte, ok bool) {
	is = IntsetNew(make([]byte, 0, IntsetHead+8*v.Len()))
	for i := range v.Len() {
		n, ok := resp.ParseInt(v.Text(i))
		if !ok {
			return nil, false
		}
		is, _ = IntsetAdd(is, n)
	}
	return is, true
}
