package datatypes

import (
	"bytes"
	"math/big"
	"strconv"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

func hSet(c *handler.Call) {
	if added, ok := setPairs(c); ok {
		c.Int(added)
	}
}

func hMSet(c *handler.Call) {
	if _, ok := setPairs(c); ok {
		c.OK()
	}
}

// setPairs sets the fields in the arguments of HSET or HMSET. It returns the
// number of new fields. If ok is false, setPairs has replied with an error.
func setPairs(c *handler.Call) (added int64, ok bool) {
	if len(c.Args)%2 != 0 {
		c.WrongCount()
		return 0, false
	}
	e, ok := loadCollection(c, c.Args[1], store.Hash)
	if !ok {
		return 0, false
	}
	return setFields(c, c.Args[1], e, c.Args[2:]), true
}

func hSetNX(c *handler.Call) {
	e, _, ok := lookupCollection(c, c.Args[1], store.Hash)
	if !ok {
		return
	}
	if _, found := fieldValue(&e, c.Args[2], c.Scratch[:]); found {
		c.Int(0)
		return
	}
	c.Int(setFields(c, c.Args[1], &e, c.Args[2:]))
}

// setFields sets fields of a hash, and returns the number of new ones. pairs
// alternates between fields and values. e is the entry of the key, which may
// not exist yet. If the hash gets too many fields, it becomes a value.Hash. If
// it gets a field or value that is too long, it has the form store.Hashtable
// for as long as value.PacksHashtable allows.
func setFields(c *handler.Call, key []byte, e *store.Entry, pairs [][]byte) (added int64) {
	table, limits := c.TableOf(key), c.Host.Limits()
	if h, large := e.Object.(*value.Hash); large {
		added = setAll(h, pairs)
		table.Changed(key)
		return added
	}
	// Redis 7.2 and later compare the number of given fields with the limit,
	// even if some of them exist already.
	crowded := !limits.Names70 && len(pairs)/2 > limits.HashEntries
	form := e.Form
	if anyLonger(pairs, limits.HashValueBytes) {
		form = store.Hashtable
	}
	if crowded || (form == store.Hashtable && !value.PacksHashtable(len(pairs)/2, textBytes(pairs))) {
		return setLarge(c, key, e, e.Value, pairs)
	}
	if len(pairs) == 2 && form == e.Form && overwrite(table, key, e, pairs, limits) {
		return 0
	}
	lp, done := c.Pack[:0], false
	switch fresh := e.Type == store.None; {
	case !fresh && listpack.Len(e.Value)/2 <= limits.HashEntries:
		lp, done = listpack.AppendUpdated(lp, e.Value, pairs)
	case fresh && len(pairs)/2 <= limits.HashEntries && distinct(pairs):
		lp, done = listpack.AppendAll(listpack.AppendNew(lp), pairs), true
		added = int64(len(pairs) / 2)
	}
	if !done {
		lp = startPack(lp[:0], *e)
		for rest := pairs; len(rest) > 0; rest = rest[2:] {
			var isNew bool
			if lp, isNew = putField(lp, rest[0], rest[1]); isNew {
				added++
			}
			if listpack.Len(lp)/2 > limits.HashEntries {
				c.RecyclePack(lp)
				return added + setLarge(c, key, e, lp, rest[2:])
			}
		}
	}
	c.RecyclePack(lp)
	switch {
	case form == store.Hashtable && !value.PacksHashtable(listpack.Len(lp)/2, len(lp)):
		setLarge(c, key, e, lp, nil)
	case e.Type == store.None:
		table.Set(key, store.Entry{Type: store.Hash, Form: form, Value: lp})
	default:
		copy(table.Resize(key, len(lp), form), lp)
	}
	return added
}

// startPack appends a copy of the listpack in e to dst. If the key does not
// exist, it appends an empty listpack.
func startPack(dst []byte, e store.Entry) []byte {
	if e.Type == store.None {
		return listpack.AppendNew(dst)
	}
	return append(dst, e.Value...)
}

// setAll sets fields of a large hash, and returns the number of new ones.
func setAll(h *value.Hash, pairs [][]byte) (added int64) {
	for i := 0; i < len(pairs); i += 2 {
		if h.Set(pairs[i], pairs[i+1]) {
			added++
		}
	}
	return added
}

// setLarge replaces a hash with a value.Hash, built from the fields in the
// listpack lp and then those in pairs. lp may be empty. setLarge returns how
// many fields in pairs are not in lp.
func setLarge(c *handler.Call, key []byte, e *store.Entry, lp []byte, pairs [][]byte) (added int64) {
	h := UnpackHash(lp, pairs)
	added = setAll(h, pairs)
	c.TableOf(key).Set(key, store.Entry{Type: store.Hash, Object: h, ExpireAtMillis: e.ExpireAtMillis})
	return added
}

// UnpackHash returns a value.Hash with the fields in the listpack lp, which may
// be empty. It has room for the fields and values in coming.
func UnpackHash(lp []byte, coming [][]byte) *value.Hash {
	packed := store.Entry{Value: lp}
	h := value.NewHash()
	h.Reserve(hashLen(packed)+len(coming)/2, len(lp)+textBytes(coming))
	EachField(packed, func(field, value listpack.Value) {
		var a, b [handler.MaxIntBytes]byte
		h.Set(field.Bytes(a[:]), value.Bytes(b[:]))
	})
	return h
}

func textBytes(texts [][]byte) (total int) {
	for _, text := range texts {
		total += len(text)
	}
	return total
}

func anyLonger(texts [][]byte, limitBytes int) bool {
	for _, text := range texts {
		if len(text) > limitBytes {
			return true
		}
	}
	return false
}

// distinct reports whether all fields in pairs are different.
func distinct(pairs [][]byte) bool {
	for i := 2; i < len(pairs); i += 2 {
		for j := 0; j < i; j += 2 {
			if bytes.Equal(pairs[i], pairs[j]) {
				return false
			}
		}
	}
	return true
}

// overwrite replaces the value of a field in place. It returns false if this is
// impossible: the field does not exist, or the new value needs a different
// number of bytes.
func overwrite(table store.Table, key []byte, e *store.Entry, pair [][]byte, limits *value.Limits) bool {
	lp := e.Value
	if len(lp) == 0 || listpack.Len(lp)/2 > limits.HashEntries {
		return false
	}
	at := listpack.Find(lp, listpack.First, pair[0], 2)
	if at < 0 {
		return false
	}
	edit := listpack.Splice(lp, listpack.Next(lp, at), 1, pair[1])
	if edit.Grow() != 0 {
		return false
	}
	edit.Apply(table.Resize(key, len(lp), e.Form), len(lp))
	return true
}

// putField sets a field of the listpack lp, and returns the new listpack. The
// caller must own lp. isNew reports whether the field did not exist.
func putField(lp, field, value []byte) (_ []byte, isNew bool) {
	if at := listpack.Find(lp, listpack.First, field, 2); at >= 0 {
		return repack(lp, listpack.Next(lp, at), 1, value), false
	}
	return listpack.Append(listpack.Append(lp, field), value), true
}

func hDel(c *handler.Call) {
	key := c.Args[1]
	e, found, ok := lookupCollection(c, key, store.Hash)
	if !ok {
		return
	}
	if !found {
		c.Int(0)
		return
	}
	table, removed := c.TableOf(key), int64(0)
	if h, large := e.Object.(*value.Hash); large {
		for _, field := range c.Args[2:] {
			if h.Delete(field) {
				removed++
			}
		}
		finishChange(table, key, removed > 0, h.Len() == 0)
		c.Int(removed)
		return
	}
	lp := append(c.Pack[:0], e.Value...)
	for _, field := range c.Args[2:] {
		if at := listpack.Find(lp, listpack.First, field, 2); at >= 0 {
			lp = repack(lp, at, 2)
			removed++
		}
	}
	c.RecyclePack(lp)
	switch {
	case len(lp) == listpack.EmptyBytes:
		table.Delete(key)
	case removed > 0:
		copy(table.Resize(key, len(lp), e.Form), lp)
	}
	c.Int(removed)
}

func hIncrBy(c *handler.Call) {
	by, ok := c.IntArg(3)
	if !ok {
		return
	}
	key, field := c.Args[1], c.Args[2]
	e, _, ok := lookupCollection(c, key, store.Hash)
	if !ok {
		return
	}
	n := int64(0)
	if text, found := fieldValue(&e, field, c.Scratch[:]); found {
		if n, ok = handler.ParseInt(text); !ok {
			c.Error("ERR hash value is not an integer")
			return
		}
	}
	if n, ok = sumOf(c, n, by); ok {
		pair := [...][]byte{field, strconv.AppendInt(c.Scratch[:0], n, 10)}
		setFields(c, key, &e, pair[:])
		c.Int(n)
	}
}

func hIncrByFloat(c *handler.Call) {
	by, ok := handler.ParseLongDouble(c.Args[3])
	switch {
	case !ok:
		c.Error(handler.ErrNotFloat)
		return
	case by.IsInf():
		c.Error("ERR value is NaN or Infinity")
		return
	}
	key, field := c.Args[1], c.Args[2]
	e, _, ok := lookupCollection(c, key, store.Hash)
	if !ok {
		return
	}
	sum := new(big.Float).SetPrec(handler.LongDoubleBits)
	if text, found := fieldValue(&e, field, c.Scratch[:]); found {
		if sum, ok = handler.ParseLongDouble(text); !ok {
			c.Error("ERR hash value is not a float")
			return
		}
	}
	if sum.IsInf() || sum.Add(sum, by).MantExp(nil) > handler.LongDoubleMaxExp {
		c.Error("ERR increment would produce NaN or Infinity")
		return
	}
	text := handler.FormatLongDouble(sum)
	setFields(c, key, &e, [][]byte{field, text})
	c.Effect("HSET", key, field, text)
	c.Bulk(text)
}
