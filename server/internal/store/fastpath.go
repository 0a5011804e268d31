package store

// FastTable gives access to one String in a locked slot. It is a fast replacement
// for Table in the most frequent commands: it reads only the first cache line
// of the slot's table. In some rare cases its methods change nothing, and
// report that the command needs a Table.
type FastTable struct {
	t *table
	s *shard
}

// TryLockFast locks the slot that h names, unless another goroutine has locked it.
// If ok is true, call Unlock afterwards.
func (a *Arena) TryLockFast(h *Hint) (b FastTable, ok bool) {
	t := &a.tables[h.Slot]
	if !t.mu.TryLock() {
		return FastTable{}, false
	}
	if h.hash == 0 {
		h.hash = a.hash(h.Key)
	}
	return FastTable{t, a.shardOf(h.Slot)}, true
}

// Unlock unlocks the slot.
func (b FastTable) Unlock() { b.t.mu.Unlock() }

// find returns the place of a key, and the layout of its entry. It also finds
// an expired key. If the key is absent, the place is empty.
func (b FastTable) find(h *Hint) (place, layout) {
	if b.t.buckets == 0 {
		return place{}, layout{}
	}
	tag, at := tagOf(h.hash), b.s.bucketRef(b.t.buckets, b.t.buckets.index(h.hash))
	if first := b.s.bucket(at); first.tags[h.cell] == tag { // first try the cell that Prefetch has found
		if l, has := b.s.entry(first.refs[h.cell]).layoutFor(h.Key); has {
			return place{ref: first.refs[h.cell], bucket: at, cell: h.cell}, l
		}
	}
	return b.search(h.Key, tag, at)
}

// search looks for a key in a chain of buckets, with the same results as
// FastTable.find.
func (b FastTable) search(key []byte, tag byte, chain reference) (place, layout) {
	for at := chain; at != 0; {
		bucket := b.s.bucket(at)
		for set := bucket.match(tag); set != 0; set &= set - 1 {
			cell := cellOf(set)
			if l, has := b.s.entry(bucket.refs[cell]).layoutFor(key); has {
				return place{ref: bucket.refs[cell], bucket: at, cell: uint8(cell)}, l
			}
		}
		at = bucket.next()
	}
	return place{}, layout{}
}

// Get returns the value of a key, and records this use of the key. The value is
// valid until Unlock. The result ok is false if the command needs a Table,
// because the key has expired or is not a String.
func (b FastTable) Get(h *Hint, nowMillis int64) (value []byte, found, ok bool) {
	at, l := b.find(h)
	if at.ref == 0 {
		return nil, false, true
	}
	e := b.s.entry(at.ref)
	if e.kindType() != String {
		return nil, false, false
	}
	if due := e.expiry(l); due != 0 && due <= nowMillis {
		return nil, false, false
	}
	if f := b.s.frequency.Load(); f == nil {
		e.setUsed(nowMillis)
	} else {
		f.count(e, nowMillis)
	}
	return e.value(l), true, true
}

// Set sets a key to a String without an expiry. The bytes argument is the size
// of the command. Set returns false if the command needs a Table. This is the
// case if the key has another type or an expiry, if a key of the slot is
// watched, or if the store has too little memory.
func (b FastTable) Set(h *Hint, value []byte, nowMillis, bytes int64) bool {
	t := b.t
	at, had := b.find(h)
	if t.watching {
		return false
	}
	l := layoutOf(len(h.Key), len(value), false)
	if at.ref != 0 {
		e := b.s.entry(at.ref)
		if e.kindType() != String || e.expiry(had) != 0 {
			return false
		}
		if had == l { // the lengths are the same, as in most cases
			e.head[0] = kindOf(String, Plain, false) | e.head[0]&kindExpires
			copy(e.value(l), value)
			if f := b.s.frequency.Load(); f == nil {
				e.setUsed(nowMillis)
			} else {
				f.count(e, nowMillis)
			}
			t.addChanges(1)
			return true
		}
	}
	if b.s.full(bytes) {
		return false
	}
	t.nowMillis, t.found, t.showsExpired = nowMillis, at, false
	if at.ref != 0 {
		t.Set(h.Key, Entry{Type: String, Value: value})
		return true
	}
	ref := t.insert(h.hash, l)
	copy(t.begin(ref, l, Entry{Type: String, Value: value}), h.Key)
	t.noteUse(b.s.entry(ref))
	t.addChanges(1)
	return true
}

// ChargeRead charges the slot's account for a command that read one key.
func (b FastTable) ChargeRead(bytesIn, bytesOut, nanos int64) {
	b.t.use.reads.add(1)
	b.charge(bytesIn, bytesOut, nanos)
}

// ChargeWrite charges the slot's account for a command that wrote one key.
func (b FastTable) ChargeWrite(bytesIn, bytesOut, nanos int64) {
	b.t.use.writes.add(1)
	b.charge(bytesIn, bytesOut, nanos)
}

func (b FastTable) charge(bytesIn, bytesOut, nanos int64) {
	b.t.use.bytesIn.add(bytesIn)
	b.t.use.bytesOut.add(bytesOut)
	if nanos != 0 {
		b.t.cpuNanos.add(nanos)
	}
}
