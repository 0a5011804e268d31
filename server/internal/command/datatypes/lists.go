package datatypes

import (
	"slices"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// A list is stored in one of two forms. A small list is packed: it is a
// listpack in the table. A large list is a value.List, which has several nodes.
// A packed list becomes large when it exceeds packedListBytes. A large one is
// packed again when it has shrunk to repackedListBytes. This limit is lower, so
// that a list whose size varies a little is not converted all the time.
const (
	packedListBytes   = value.PackedListBytes
	repackedListBytes = 512
)

// listCommands returns the list commands.
func listCommands() []handler.Command {
	const pops = write | noScript | blocking
	const moves, moveKeys = pops | denyOOM, "RW ACCESS DELETE|RW INSERT"
	blockingPop := func(name string, fromHead bool) handler.Command {
		return handler.Command{Name: name, Arity: -3, Flags: pops, First: 1, Last: -2, KeySpec: "RW ACCESS DELETE",
			Run: func(c *handler.Call) { blockingPop(c, fromHead) }}
	}
	push := func(name string, toHead, ifPresent bool) handler.Command {
		return handler.Command{Name: name, Arity: -3, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW INSERT",
			Run: func(c *handler.Call) { pushCommand(c, toHead, ifPresent) }}
	}
	pop := func(name string, fromHead bool) handler.Command {
		return handler.Command{Name: name, Arity: -2, Flags: write | fast, First: 1, KeySpec: "RW ACCESS DELETE",
			Run: func(c *handler.Call) { popCommand(c, fromHead) }}
	}
	return []handler.Command{
		push("lpush", true, false), push("rpush", false, false), push("lpushx", true, true), push("rpushx", false, true),
		pop("lpop", true), pop("rpop", false),
		{Name: "lmpop", Arity: -4, Flags: write | movableKeys, Keys: handler.CountedKeys(1, 1), KeySpec: "RW ACCESS DELETE",
			Run: lMPop},
		{Name: "llen", Arity: 2, Flags: readOnly | fast, First: 1, KeySpec: "RO", Run: lLen},
		{Name: "lindex", Arity: 3, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: lIndex},
		{Name: "lrange", Arity: 4, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: lRange},
		{Name: "lpos", Arity: -3, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: lPos},
		{Name: "lset", Arity: 4, Flags: write | denyOOM, First: 1, KeySpec: "RW UPDATE", Run: lSet},
		{Name: "linsert", Arity: 5, Flags: write | denyOOM, First: 1, KeySpec: "RW INSERT", Run: lInsert},
		{Name: "lrem", Arity: 4, Flags: write, First: 1, KeySpec: "RW DELETE", Run: lRem},
		{Name: "ltrim", Arity: 4, Flags: write, First: 1, KeySpec: "RW DELETE", Run: lTrim},
		{Name: "lmove", Arity: 5, Flags: write | denyOOM, First: 1, Last: 2, KeySpec: moveKeys, Run: lMove},
		{Name: "rpoplpush", Arity: 3, Flags: write | denyOOM, First: 1, Last: 2, KeySpec: moveKeys, Run: func(c *handler.Call) {
			if !moveElement(c, false, true) {
				c.Null()
			}
		}},
		blockingPop("blpop", true), blockingPop("brpop", false),
		{Name: "blmove", Arity: 6, Flags: moves, First: 1, Last: 2, KeySpec: moveKeys, Run: bLMove},
		{Name: "brpoplpush", Arity: 4, Flags: moves, First: 1, Last: 2, KeySpec: moveKeys,
			Run: func(c *handler.Call) { blockingMove(c, false, true, 3) }},
		{Name: "blmpop", Arity: -5, Flags: write | blocking | movableKeys,
			Keys: handler.CountedKeys(2, 1), KeySpec: "RW ACCESS DELETE", Run: bLMPop},
	}
}

// list is the list stored at a key. It is packed, large, or absent (if the key
// does not exist).
type list struct {
	key    []byte
	table  store.Table
	length int
	packed []byte      // the listpack, valid until the table changes; nil: the list is not packed
	large  *value.List // nil: the list is not large

	expireAtMillis int64
	fill           value.ListFill
	plainBytes     int // see List.SetPlainBytes
}

// lookupList looks up the list stored at a key. If the key does not exist, the list is
// absent and has no elements. If the key has another type, ok is false, and
// lookupList has replied with an error.
func lookupList(c *handler.Call, key []byte) (l list, ok bool) {
	ok = l.lookUp(c, key)
	return l, ok
}

// lookUp works like lookupList, without copying the list. l must be zero.
func (l *list) lookUp(c *handler.Call, key []byte) (ok bool) {
	e, ok := loadCollection(c, key, store.List)
	if ok {
		l.open(c, key, e)
	}
	return ok
}

// listOf returns the list in an entry, which is zero if the key does not exist.
func listOf(c *handler.Call, key []byte, e store.Entry) (l list) {
	l.open(c, key, &e)
	return l
}

// open makes l the list in an entry. l must be zero.
func (l *list) open(c *handler.Call, key []byte, e *store.Entry) {
	l.key = key
	l.table = c.TableOf(key)
	l.expireAtMillis = e.ExpireAtMillis
	l.fill = value.ListFill(c.Host.Limits().ListSize)
	l.plainBytes = c.Host.PlainBytes()
	switch {
	case e.Type == store.None:
	case e.Object != nil:
		l.large = e.Object.(*value.List)
		l.large.SetFill(l.fill)
		l.large.SetPlainBytes(l.plainBytes)
		l.length = l.large.Len()
	default:
		l.packed, l.length = e.Value, listpack.Len(e.Value)
	}
}

// fits reports whether the list can stay packed after the elements in texts are
// added.
func (l *list) fits(texts [][]byte) bool {
	had := max(len(l.packed), listpack.EmptyBytes)
	if had+listpack.BytesOf(texts) > packedListBytes {
		return false
	}
	bytes := had
	for _, text := range texts {
		if l.plainBytes > 0 && len(text) >= l.plainBytes {
			return false
		}
		bytes += len(text)
	}
	return !l.fill.Exceeded(bytes, l.length+len(texts))
}

// enlarge converts a packed or absent list to a large one, and stores it in the
// table.
func (l *list) enlarge() {
	l.large = value.NewList(l.fill)
	if l.packed != nil {
		l.large = value.NewListFrom(l.fill, l.packed)
	}
	l.packed = nil
	l.large.SetPlainBytes(l.plainBytes)
	l.table.Set(l.key, store.Entry{Type: store.List, Object: l.large, ExpireAtMillis: l.expireAtMillis})
}

// changed must be called after a large list has changed. It packs the list if
// it has become small.
func (l *list) changed() {
	if lp, ok := l.large.Packed(); ok && len(lp) <= repackedListBytes {
		l.table.Set(l.key, store.Entry{Type: store.List, Value: lp, ExpireAtMillis: l.expireAtMillis})
		return
	}
	l.table.Changed(l.key)
}

// touch marks the key as modified for WATCH without changing the list, as Redis
// does for some commands.
func (l *list) touch() {
	if l.large != nil {
		l.table.Changed(l.key)
	} else {
		l.table.Resize(l.key, len(l.packed), store.Plain)
	}
}

// pushElements adds the elements in texts, one by one, at the head or the tail.
// Afterwards, only l.length is valid.
func pushElements(c *handler.Call, l *list, texts [][]byte, toHead bool) {
	small := l.large == nil && l.fits(texts)
	switch {
	case small && l.packed == nil:
		makePacked(c, l, texts, toHead)
	case small:
		before := len(l.packed)
		put(l.table.Resize(l.key, before+listpack.BytesOf(texts), store.Plain), before, texts, toHead)
	default:
		if l.large == nil {
			l.enlarge()
		}
		if toHead {
			l.large.PushHead(texts...)
		} else {
			l.large.PushTail(texts...)
		}
		l.table.Changed(l.key)
	}
	l.length += len(texts)
}

// put adds the elements in texts at the head or the tail of a listpack. The
// listpack uses the first `before` bytes of lp. The rest of lp has exactly the
// room that the new elements need.
func put(lp []byte, before int, texts [][]byte, toHead bool) {
	if toHead {
		listpack.PutFirst(lp, before, texts)
	} else {
		listpack.PutLast(lp, before, texts)
	}
}

// makePacked stores a packed list with the given elements. The key must not exist.
func makePacked(c *handler.Call, l *list, texts [][]byte, toHead bool) {
	n := listpack.EmptyBytes + listpack.BytesOf(texts)
	c.Pack = slices.Grow(c.Pack[:0], n)
	lp := c.Pack[:n]
	listpack.AppendNew(lp[:0])
	put(lp, listpack.EmptyBytes, texts, toHead)
	l.table.Set(l.key, store.Entry{Type: store.List, Value: lp})
}

// keep removes all elements except those with the indexes `from` <= i < `to`.
// If none is left, it deletes the key. Afterwards, l must not be used.
func (l *list) keep(from, to int) {
	switch {
	case from >= to:
		l.table.Delete(l.key)
	case l.large == nil:
		l.keepPacked(from, to)
	case to-from == l.length-1 && from == 1:
		l.large.PopHead()
		l.changed()
	case to-from == l.length-1:
		l.large.PopTail()
		l.changed()
	default:
		l.large.Trim(from, to)
		l.changed()
	}
}

func (l *list) keepPacked(from, to int) {
	lp := l.packed
	if to < l.length {
		end := listpack.Seek(lp, to)
		lp = listpack.CutLast(l.table.Resize(l.key, end+1, store.Plain), end, l.length-to)
	}
	if from == 0 {
		return
	}
	at := listpack.Seek(lp, from)
	lp = l.table.Resize(l.key, len(lp), store.Plain)
	after := copy(lp, listpack.CutFirst(lp, at, from))
	l.table.Resize(l.key, after, store.Plain)
}

// search calls visit with the index of each element that equals text, until
// visit returns false. It compares at most `most` elements. If toHead is true,
// it begins at the tail, and otherwise at the head.
func (l *list) search(text []byte, toHead bool, most int, visit func(index int) bool) {
	if l.large != nil {
		l.large.Search(text, toHead, most, visit)
	} else if l.packed != nil {
		value.SearchPacked(l.packed, text, toHead, most, visit)
	}
}

// replyElement writes an element to the reply.
func replyElement(c *handler.Call, v listpack.Value) { c.Bulk(v.Bytes(c.Scratch[:])) }

// writeElements writes count elements of a list to the reply, beginning at an
// index. The list must have count elements in that direction.
func writeElements(c *handler.Call, l *list, index, count int, toHead bool) {
	write := func(text []byte) bool {
		c.Bulk(text)
		return true
	}
	if l.large != nil {
		l.large.Range(index, count, toHead, c.Scratch[:], write)
	} else if count > 0 {
		value.RangePacked(l.packed, index, count, toHead, c.Scratch[:], write)
	}
}

// replyElements replies with an array of count elements, beginning at an index. It
// goes towards the head if toHead is true, and otherwise towards the tail.
func replyElements(c *handler.Call, l *list, index, count int, toHead bool) {
	c.Array(count)
	writeElements(c, l, index, count, toHead)
}
