package store

// objects holds the Objects of a slot, which are large collections. The entry
// of such a key contains the index of its Object in the list field. This index
// is called the Object's number.
type objects struct {
	list []object
	free int32 // first number on the free list, plus 1; 0: none
	held int32 // number of Objects in list
}

type object struct {
	Object
	bytes int64 // size that was added to the slot's account
	next  int32 // if this number is free: the next free one, plus 1
}

// add adds an Object, and returns its number.
func (o *objects) add(made Object) uint32 {
	o.held++
	if o.free == 0 {
		o.list = append(o.list, object{Object: made})
		return uint32(len(o.list) - 1)
	}
	at := o.free - 1
	o.free = o.list[at].next
	o.list[at] = object{Object: made}
	return uint32(at)
}

// remove removes an Object. It returns the size that was added to the slot's
// account.
func (o *objects) remove(number uint32) int64 {
	bytes := o.list[number].bytes
	o.list[number] = object{next: o.free}
	o.free = int32(number) + 1
	o.held--
	if o.held == 0 {
		*o = objects{}
	}
	return bytes
}

// accountObject updates the slot's account after an Object has changed its size.
func (t *table) accountObject(number uint32) {
	o := &t.objects.list[number]
	now := o.Bytes()
	if now == o.bytes {
		return
	}
	t.account.bytes.add(now - o.bytes)
	t.shard.objectBytes.Add(now - o.bytes)
	if now < o.bytes {
		t.shard.dropped.Add(o.bytes - now)
	}
	o.bytes = now
}

// dropObject removes the Object of an entry, if there is one.
func (t *table) dropObject(e entry, l layout) {
	if e.hasObject() {
		bytes := t.objects.remove(e.object(l))
		t.account.bytes.add(-bytes)
		t.shard.objectBytes.Add(-bytes)
		t.shard.dropped.Add(bytes)
	}
}

// dropObjects removes all Objects of the slot.
func (t *table) dropObjects() {
	bytes := int64(0)
	for i := range t.objects.list {
		bytes += t.objects.list[i].bytes
	}
	if bytes > 0 {
		t.account.bytes.add(-bytes)
		t.shard.objectBytes.Add(-bytes)
		t.shard.dropped.Add(bytes)
	}
	t.objects = objects{}
}

// Changed must be called after a key's Object was changed. It updates the
// slot's account, and notifies the key's watchers.
func (t *table) Changed(key []byte) {
	if t.accountKey(key) {
		t.touch(key)
	}
}

// ChangedUnwatched works like Changed, but does not notify the watchers.
func (t *table) ChangedUnwatched(key []byte) {
	if t.accountKey(key) {
		t.addChanges(1)
	}
}

// accountKey updates the slot's account after a key's Object was changed. It
// returns false if the key is absent.
func (t *table) accountKey(key []byte) bool {
	ref, l, _ := t.locate(key)
	if ref == 0 {
		return false
	}
	if e := t.shard.entry(ref); e.hasObject() {
		t.accountObject(e.object(l))
	}
	return true
}
