package store

// shareBytes is a key's average share of the memory for buckets.
const shareBytes = 8

// room returns the number of bytes that an entry occupies.
func (t *table) room(ref reference, l layout) int64 {
	if size := l.size(); !isExtent(size) {
		return int64(classBytes[classOf(size)])
	}
	return int64(t.shard.extentUnits(ref)) * unitBytes
}

// Set replaces the value and the expiry of a key.
func (t *table) Set(key []byte, e Entry) {
	ref, hash := t.findPlace(key)
	valueBytes := len(e.Value)
	if e.Object != nil {
		valueBytes = objectBytes
	}
	l := layoutOf(len(key), valueBytes, e.ExpireAtMillis != 0)
	expiry := int64(0) // the expiry that the key had before
	if ref == 0 {
		ref = t.insert(hash, l)
		copy(t.begin(ref, l, e), key)
	} else {
		held := t.shard.entry(ref)
		had := held.layout()
		expiry = held.expiry(had)
		t.dropObject(held, had)
		if t.fits(ref, had, l) {
			t.begin(ref, l, e)
		} else {
			fresh := t.shard.mustAlloc(l.size())
			copy(t.begin(fresh, l, e), key)
			t.shard.entry(fresh).putUsed(held.used())
			t.replace(fresh, l, had)
			ref = fresh
		}
	}
	held := t.shard.entry(ref)
	if e.Object != nil {
		number := t.objects.add(e.Object)
		held.setObject(l, number)
		t.accountObject(number)
	}
	t.setExpiry(held, l, expiry, e.ExpireAtMillis)
	t.noteUse(held)
	t.touch(key)
}

// begin writes the header and the value of an entry. It returns the memory for
// the key, which the caller must fill if the entry is new.
func (t *table) begin(ref reference, l layout, e Entry) (key []byte) {
	held := t.shard.entry(ref)
	held.write(l, kindOf(e.Type, e.Form, e.Object != nil))
	if e.Object == nil {
		copy(held.value(l), e.Value)
	}
	return held.key(l)
}

// insert allocates an entry and adds it to the table. The caller must write its
// contents.
func (t *table) insert(hash uint64, l layout) reference {
	ref := t.shard.mustAlloc(l.size())
	keys := uint64(t.account.keys.load()) + 1
	if keys*10 > uint64(t.buckets.n())*growTenths {
		t.grow()
	}
	chain := t.shard.bucketRef(t.buckets, t.buckets.index(hash))
	t.found = t.shard.put(chain, tagOf(hash), ref, false)
	t.initFrequency(t.shard.entry(ref))
	t.addKeys(1)
	t.account.bytes.add(t.room(ref, l) + shareBytes)
	return ref
}

// replace puts a new entry in the place of the one at t.found, which it frees.
func (t *table) replace(fresh reference, l, had layout) {
	t.account.bytes.add(t.room(fresh, l) - t.room(t.found.ref, had))
	t.shard.free(t.found.ref)
	t.shard.bucket(t.found.bucket).refs[t.found.cell] = fresh
	t.found.ref = fresh
}

// fits reports whether an entry can stay in its memory when it changes to the
// new layout l. It cannot if the memory is too small or much too large. If an
// extent has too much unused memory at its end, fits frees that part.
func (t *table) fits(ref reference, had, l layout) bool {
	before, size := had.size(), l.size()
	switch {
	case had.keyAt != l.keyAt || isExtent(before) != isExtent(size):
		return false
	case !isExtent(size):
		return classOf(before) == classOf(size)
	}
	has, needs := t.shard.extentUnits(ref), unitsFor(size)
	if needs > has {
		return false
	}
	if has-needs > has/slackPart {
		t.shard.trim(ref, needs)
		t.account.bytes.add(-int64(has-needs) * unitBytes)
	}
	return true
}

// slackPart limits the unused part of an extent to 1/slackPart of its size.
// When an extent must grow, it gets some more memory than it needs, since
// commands such as APPEND are often repeated.
const slackPart = 8

// Resize changes the length of a key's Value to n bytes, and returns the Value.
func (t *table) Resize(key []byte, n int, form Form) []byte {
	ref, had, hash := t.locate(key)
	if ref == 0 {
		if t.found.ref != 0 { // the store retains an expired key of this name
			t.removeExpired()
		}
		l := layoutOf(len(key), n, false)
		ref = t.insert(hash, l)
		copy(t.begin(ref, l, Entry{Type: String, Form: form}), key)
		e := t.shard.entry(ref)
		t.noteUse(e)
		t.touch(key)
		clear(e.value(l))
		return e.value(l)
	}
	e := t.shard.entry(ref)
	kind := kindOf(e.kindType(), form, false)
	if n == had.valueBytes {
		e.head[0] = kind | e.head[0]&kindExpires
		t.noteUse(e)
		t.touch(key)
		return e.value(had)
	}
	l := layoutOf(had.keyBytes, n, had.expires)
	if t.fits(ref, had, l) {
		at := e.expiry(had)
		e.write(l, kind)
		e.putExpiry(l, at)
	} else {
		fresh := reference(0)
		if size := l.size(); n > had.valueBytes && isExtent(size) {
			fresh = t.shard.alloc(size + size/slackPart/2)
		}
		if fresh == 0 {
			fresh = t.shard.mustAlloc(l.size())
		}
		e = t.move(fresh, had, l, kind)
	}
	if n > had.valueBytes {
		clear(e.value(l)[had.valueBytes:])
	}
	t.noteUse(e)
	t.touch(key)
	return e.value(l)
}

// move copies the entry at t.found to a new place, with a different layout.
// It keeps the expiry, and as much of the value as fits. It frees the old
// entry, and returns the new one.
func (t *table) move(ref reference, had, l layout, kind byte) entry {
	e, fresh := t.shard.entry(t.found.ref), t.shard.entry(ref)
	fresh.write(l, kind)
	copy(fresh.key(l), e.key(had))
	copy(fresh.value(l), e.value(had))
	fresh.putExpiry(l, e.expiry(had))
	fresh.putUsed(e.used())
	t.replace(ref, l, had)
	return fresh
}

// SetExpiry sets or removes the expiry of a key. If there is no memory for the
// expiry, it returns false and does not change the key.
func (t *table) SetExpiry(key []byte, atMillis int64) bool {
	ref, _ := t.find(key)
	if ref == 0 {
		return false
	}
	e := t.shard.entry(ref)
	t.noteUse(e)
	l := e.layout()
	if atMillis != 0 && !l.expires {
		had := l
		l = layoutOf(had.keyBytes, had.valueBytes, true)
		fresh := t.shard.alloc(l.size())
		if fresh == 0 {
			return false
		}
		e = t.move(fresh, had, l, e.head[0])
	}
	t.setExpiry(e, l, e.expiry(l), atMillis)
	t.touch(key)
	return true
}

// setExpiry changes the expiry of the entry at t.found and updates the
// bookkeeping. The arguments before and now are the old and the new expiry.
func (t *table) setExpiry(e entry, l layout, before, now int64) {
	e.putExpiry(l, now)
	if before == 0 && now != 0 {
		t.addExpiring(1)
	} else if before != 0 && now == 0 {
		t.addExpiring(-1)
	}
	if now == 0 {
		return
	}
	t.shard.bucket(t.found.bucket).more |= moreExpires
	t.sweepMin = min(t.sweepMin, now)
	if now < t.nextExpiry.Load() {
		t.nextExpiry.Store(now)
	}
}

// remove removes the key at t.found.
func (t *table) remove() {
	s, was := t.shard, t.found
	head := was.bucket
	if b := s.bucket(head); b.next() != 0 || b.len() == 1 { // the chain may become shorter, so its first bucket is needed
		e := s.entry(was.ref)
		head = s.bucketRef(t.buckets, t.buckets.index(t.hash(e.key(e.layout()))))
	}
	t.drop(was)
	t.contract(head)
}

// drop removes the key at a place and frees its entry.
func (t *table) drop(at place) {
	s := t.shard
	e := s.entry(at.ref)
	l := e.layout()
	t.touch(e.key(l))
	if e.expiry(l) != 0 {
		t.addExpiring(-1)
	}
	t.dropObject(e, l)
	t.addKeys(-1)
	t.account.bytes.add(-t.room(at.ref, l) - shareBytes)
	s.bucket(at.bucket).tags[at.cell] = 0
	s.free(at.ref)
	t.found = place{}
}

// contract shortens a chain after deletions. It also removes buckets if the
// table has too few keys.
func (t *table) contract(chain reference) {
	t.shard.pack(chain)
	for n := t.buckets.n(); n > 0; n = t.buckets.n() {
		keys := uint64(t.account.keys.load())
		if keys > 0 && keys*10 >= uint64(n-1)*shrinkTenths {
			return
		}
		t.shrink()
	}
}
