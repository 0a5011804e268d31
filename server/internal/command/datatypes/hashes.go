package datatypes

import (
	"slices"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// hashCommands returns the hash commands. A small hash is stored as a listpack,
// in which each field is followed by its value. A large hash is stored as a
// value.Hash. The form store.Hashtable marks a hash that is large only by
// Redis's limits, so each change must keep the form.
func hashCommands() []handler.Command {
	return []handler.Command{
		{Name: "hset", Arity: -4, Flags: write | denyOOM | fast, First: 1, Element: 2, KeySpec: "RW UPDATE", Run: hSet},
		{Name: "hmset", Arity: -4, Flags: write | denyOOM | fast, First: 1, Element: 2, KeySpec: "RW UPDATE", Run: hMSet},
		{Name: "hsetnx", Arity: 4, Flags: write | denyOOM | fast, First: 1, Element: 2, KeySpec: "RW INSERT", Run: hSetNX},
		{Name: "hincrby", Arity: 4, Flags: write | denyOOM | fast, First: 1, Element: 2, KeySpec: "RW ACCESS UPDATE", Run: hIncrBy},
		{Name: "hincrbyfloat", Arity: 4, Flags: write | denyOOM | fast, First: 1, Element: 2, KeySpec: "RW ACCESS UPDATE", Run: hIncrByFloat},
		{Name: "hdel", Arity: -3, Flags: write | fast, First: 1, Element: 2, KeySpec: "RW DELETE", Run: hDel},
		{Name: "hget", Arity: 3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO ACCESS", Run: hGet},
		{Name: "hmget", Arity: -3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO ACCESS", Run: hMGet},
		{Name: "hgetall", Arity: 2, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: hGetAll},
		{Name: "hkeys", Arity: 2, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: hKeys},
		{Name: "hvals", Arity: 2, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: hVals},
		{Name: "hlen", Arity: 2, Flags: readOnly | fast, First: 1, KeySpec: "RO", Run: hLen},
		{Name: "hstrlen", Arity: 3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO", Run: hStrLen},
		{Name: "hexists", Arity: 3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO", Run: hExists},
		{Name: "hrandfield", Arity: -2, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: hRandField},
		{Name: "hscan", Arity: -3, Flags: readOnly, First: 1, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { scanCollection(c, store.Hash) }},
	}
}

// hashLen returns the number of fields. If the key does not exist, it returns
// 0.
func hashLen(e store.Entry) int {
	switch {
	case e.Object != nil:
		return e.Object.(*value.Hash).Len()
	case len(e.Value) == 0:
		return 0
	}
	return listpack.Len(e.Value) / 2
}

// fieldValue looks up a field. ok is false if the field or the key does not
// exist. The text of a packed integer is written to scratch.
func fieldValue(e *store.Entry, field, scratch []byte) (text []byte, ok bool) {
	if e.Object != nil {
		return e.Object.(*value.Hash).Get(field)
	}
	if len(e.Value) == 0 {
		return nil, false
	}
	at := listpack.Find(e.Value, listpack.First, field, 2)
	if at < 0 {
		return nil, false
	}
	text, _ = listpack.Text(e.Value, listpack.Next(e.Value, at), scratch)
	return text, true
}

// EachField calls visit for each field of a hash. The order is not defined.
func EachField(e store.Entry, visit func(field, value listpack.Value)) {
	if e.Object != nil {
		e.Object.(*value.Hash).Each(func(field, value []byte) bool {
			visit(listpack.Value{Text: field}, listpack.Value{Text: value})
			return true
		})
		return
	}
	for at := listpack.First; at < listpack.End(e.Value); {
		var field, value listpack.Value
		field, at = listpack.Read(e.Value, at)
		value, at = listpack.Read(e.Value, at)
		visit(field, value)
	}
}

func hGet(c *handler.Call) {
	e, ok := loadCollection(c, c.Args[1], store.Hash)
	if ok {
		replyField(c, e, c.Args[2])
	}
}

// replyField replies with the value of a field, or with null if the field does not
// exist.
func replyField(c *handler.Call, e *store.Entry, field []byte) {
	if text, found := fieldValue(e, field, c.Scratch[:]); found {
		c.Bulk(text)
	} else {
		c.Null()
	}
}

func hMGet(c *handler.Call) {
	e, ok := loadCollection(c, c.Args[1], store.Hash)
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, field := range c.Args[2:] {
		replyField(c, e, field)
	}
}

// replyHeadBytes is the approximate number of bytes that the protocol adds to a
// short element.
const replyHeadBytes = 8

func hGetAll(c *handler.Call) {
	e, ok := loadCollection(c, c.Args[1], store.Hash)
	if !ok {
		return
	}
	n := hashLen(*e)
	c.Map(n)
	if e.Object != nil {
		e.Object.(*value.Hash).Each(func(field, text []byte) bool {
			c.Bulk(field)
			c.Bulk(text)
			return true
		})
		return
	}
	c.Out = slices.Grow(c.Out, len(e.Value)+2*n*replyHeadBytes)
	for at := listpack.First; at < listpack.End(e.Value); {
		var text []byte
		text, at = listpack.Text(e.Value, at, c.Scratch[:])
		c.Bulk(text)
	}
}

func hKeys(c *handler.Call) { fieldsOrValues(c, false) }
func hVals(c *handler.Call) { fieldsOrValues(c, true) }

// fieldsOrValues replies with all values of a hash if values is true, and
// otherwise with all fields.
func fieldsOrValues(c *handler.Call, values bool) {
	e, ok := loadCollection(c, c.Args[1], store.Hash)
	if !ok {
		return
	}
	c.Array(hashLen(*e))
	EachField(*e, func(field, value listpack.Value) {
		if values {
			replyElement(c, value)
		} else {
			replyElement(c, field)
		}
	})
}

func hLen(c *handler.Call) {
	if e, ok := loadCollection(c, c.Args[1], store.Hash); ok {
		c.Int(int64(hashLen(*e)))
	}
}

func hStrLen(c *handler.Call) {
	if e, ok := loadCollection(c, c.Args[1], store.Hash); ok {
		text, _ := fieldValue(e, c.Args[2], c.Scratch[:])
		c.Int(int64(len(text)))
	}
}

func hExists(c *handler.Call) {
	if e, ok := loadCollection(c, c.Args[1], store.Hash); ok {
		_, found := fieldValue(e, c.Args[2], c.Scratch[:])
		c.OneOrZero(found)
	}
}
