package datatypes

import (
	"strconv"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// setLen returns the number of members. If the key does not exist, it returns
// 0.
func setLen(e store.Entry) int {
	switch {
	case e.Object != nil:
		return e.Object.(*value.Set).Len()
	case len(e.Value) == 0:
		return 0
	case e.Form == store.Intset:
		return value.IntsetLen(e.Value)
	}
	return listpack.Len(e.Value)
}

// setHas reports whether a set contains a member. If the key does not exist, it
// returns false.
func setHas(e *store.Entry, member []byte) bool {
	switch {
	case e.Object != nil:
		return e.Object.(*value.Set).Has(member)
	case len(e.Value) == 0:
		return false
	case e.Form == store.Intset:
		n, isInt := handler.ParseInt(member)
		return isInt && value.IntsetHas(e.Value, n)
	}
	return listpack.Find(e.Value, listpack.First, member, 1) >= 0
}

// setBuild is a set that is being created or changed outside the store. It
// always has the encoding that Redis would choose: first an intset if all
// members are integers, then a listpack while the set is small, and finally a
// value.Set. It never goes back to an earlier encoding.
type setBuild struct {
	limits *value.Limits
	form   store.Form
	pack   []byte // intset or listpack; empty: the encoding is not yet chosen
	object *value.Set
}

// buildSet returns a setBuild with the members of a small set.
func buildSet(c *handler.Call, e store.Entry) setBuild {
	return setBuild{limits: c.Host.Limits(), form: e.Form, pack: append(c.Pack[:0], e.Value...)}
}

// chooseForm chooses the encoding of a new set. Since Redis 7.2, the encoding
// depends on the member count and on the first member.
func (b *setBuild) chooseForm(count int, first []byte) {
	if b.limits.Names70 {
		return
	}
	_, isInt := handler.ParseInt(first)
	switch {
	case isInt && count <= b.limits.SetIntsetEntries:
	case count <= b.limits.SetEntries:
		b.form, b.pack = store.Plain, listpack.AppendNew(b.pack)
	default:
		b.object = value.NewSet()
		b.object.Reserve(count, 0)
	}
}

// entry returns the set as an Entry for the store.
func (b *setBuild) entry() store.Entry {
	if b.object != nil {
		return store.Entry{Type: store.Set, Object: b.object}
	}
	return store.Entry{Type: store.Set, Form: b.form, Value: b.pack}
}

// add adds a member. It returns false if the set already contains the member.
func (b *setBuild) add(member []byte) bool {
	if b.object != nil {
		return b.object.Add(member)
	}
	n, isInt := int64(0), false
	if len(b.pack) == 0 || b.form == store.Intset {
		n, isInt = handler.ParseInt(member)
	}
	switch {
	case len(b.pack) == 0 && isInt:
		b.form, b.pack = store.Intset, value.IntsetNew(b.pack)
	case len(b.pack) == 0:
		b.form, b.pack = store.Plain, listpack.AppendNew(b.pack)
	}
	if b.form == store.Intset && isInt {
		return b.addInt(n)
	}
	if b.form == store.Intset {
		b.unpackInts(member)
	} else if listpack.Find(b.pack, listpack.First, member, 1) >= 0 {
		return false
	} else if listpack.Len(b.pack) >= b.limits.SetEntries || len(member) > b.limits.SetValueBytes {
		b.enlarge()
	}
	if b.object != nil {
		return b.object.Add(member)
	}
	b.pack = listpack.Append(b.pack, member)
	return true
}

func (b *setBuild) addInt(n int64) (added bool) {
	if b.pack, added = value.IntsetAdd(b.pack, n); added && value.IntsetLen(b.pack) > b.limits.SetIntsetEntries {
		b.enlarge()
	}
	return added
}

// unpackInts converts the set from an intset to a listpack, so that another
// member can be added. If the set is too large for a listpack, it becomes a
// value.Set.
func (b *setBuild) unpackInts(member []byte) {
	var scratch [handler.MaxIntBytes]byte
	last := value.IntsetLen(b.pack) - 1
	if last+1 >= b.limits.SetEntries || len(member) > b.limits.SetValueBytes {
		b.enlarge()
		return
	}
	lp := listpack.AppendNew(nil)
	for i := range last + 1 {
		text := strconv.AppendInt(scratch[:0], value.IntsetAt(b.pack, i), 10)
		if len(text) > b.limits.SetValueBytes {
			b.enlarge()
			return
		}
		lp = listpack.Append(lp, text)
	}
	b.form, b.pack = store.Plain, lp
}

// enlarge converts the set to a value.Set.
func (b *setBuild) enlarge() {
	object := value.NewSet()
	EachElement(b.entry(), object.Add)
	b.object = object
}

// remove removes a member. It returns false if the set does not contain the
// member.
func (b *setBuild) remove(member []byte) (removed bool) {
	switch {
	case b.object != nil:
		return b.object.Remove(member)
	case len(b.pack) == 0:
		return false
	case b.form == store.Intset:
		n, isInt := handler.ParseInt(member)
		if isInt {
			b.pack, removed = value.IntsetRemove(b.pack, n)
		}
		return removed
	}
	at := listpack.Find(b.pack, listpack.First, member, 1)
	if at >= 0 {
		b.pack = repack(b.pack, at, 1)
	}
	return at >= 0
}

// storeSet stores the set under a key. e is the old entry of the key. The key
// keeps its expiry. If the set is empty, storeSet deletes the key.
func storeSet(c *handler.Call, key []byte, e store.Entry, b *setBuild) {
	c.RecyclePack(b.pack)
	table, now := c.TableOf(key), b.entry()
	switch {
	case setLen(now) == 0:
		table.Delete(key)
	case now.Object != nil || e.Type == store.None:
		now.ExpireAtMillis = e.ExpireAtMillis
		table.Set(key, now)
	default:
		copy(table.Resize(key, len(b.pack), b.form), b.pack)
	}
}
