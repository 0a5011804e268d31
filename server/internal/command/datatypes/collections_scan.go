package datatypes

import (
	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// scanCollection handles HSCAN, SSCAN and ZSCAN. It parses the cursor, looks up
// the key, and then parses the options. Redis uses the same order, which
// determines the error if several arguments are wrong. A small collection is
// returned whole, in one reply.
func scanCollection(c *handler.Call, want store.Type) {
	cursor, ok := c.CursorArg(2)
	if !ok {
		return
	}
	var s handler.Scan
	e, found, ok := lookupCollection(c, c.Args[1], want)
	if !ok || found && !c.ScanOptions(&s, 3) {
		return
	}
	var a, b [scoreTextBytes]byte
	addScored := func(member []byte, score float64) { s.Add(member, value.AppendScore(a[:0], score)) }
	next := uint64(0)
	switch large := e.Object != nil; {
	case want == store.Hash && large:
		next = e.Object.(*value.Hash).Scan(cursor, s.Count, func(field, text []byte) { s.Add(field, text) })
	case want == store.Hash:
		EachField(e, func(field, text listpack.Value) { s.Add(field.Bytes(a[:]), text.Bytes(b[:])) })
	case want == store.Set && large:
		next = e.Object.(*value.Set).Scan(cursor, s.Count, func(member []byte) { s.Add(member) })
	case want == store.Set:
		EachElement(e, func(member []byte) bool { s.Add(member); return true })
	case large:
		next = e.Object.(*value.SortedSet).Scan(cursor, s.Count, addScored)
	default:
		EachScored(e, addScored)
	}
	c.EndScan(&s, next)
}
