package store

import (
	"hash/maphash"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/slot"
)

// table holds a slot: its lock, its keys and its account. The buckets contain
// the references of the entries. Buckets and entries are in the slot's shard.
// The size of a table is a multiple of a cache line.
type table struct {
	// The first cache line has everything that a FastTable usually needs.
	mu           sync.Mutex
	buckets      buckets
	use          use
	changes      gauge // number of changes to keys since the start, without deletions of expired keys
	showsExpired bool  // expired keys are visible; see KeepDue
	hasShed      bool  // t.shed is not empty
	watching     bool  // t.watched is not empty
	unsummed     bool  // see changeSum
	_            [4]byte

	// The second cache line has the other fields that most lookups need, and
	// those that change with the number of keys.
	nowMillis int64 // the timestamp passed to Lock
	shard     *shard
	group     *group
	found     place // place of the last key that was looked up since Lock; empty if it is not valid any more
	account   account

	// Only a few commands need the other cache lines.
	cpuNanos gauge
	watched  map[string][]Watcher // watchers by key
	shed     [][]byte             // keys that the OnShed callback has not received yet
	objects  objects
	// nextExpiry is a lower bound on the earliest expiry of any key. If it is in
	// the future, no key has expired.
	nextExpiry atomic.Int64
	sweepAt    uint64 // position at which the sweep for expired keys continues; 0: the next sweep starts from the beginning
	sweepMin   int64  // earliest expiry that this sweep has found
	shedLeft   uint32 // number of buckets that ShedSome has not emptied yet; 0: it starts with the last bucket
	slot       slot.Slot
	_          [26]byte
}

// place is the position of a key in a table.
type place struct {
	ref     reference // reference of the key's entry; 0: there is no place
	bucket  reference
	cell    uint8
	counted bool // the command's use of the key was recorded
}

func (t *table) hash(key []byte) uint64 { return maphash.Bytes(t.shard.seed, key) }

// find looks up a key, and returns the reference of its entry. If the key is
// absent, ref is 0 and hash is the key's hash. find stores the key's place in
// t.found.
//
// Expired keys count as absent. find deletes such a key, unless the store
// retains it. In that case, t.found still has its place.
func (t *table) find(key []byte) (ref reference, hash uint64) {
	ref, _, hash = t.locate(key)
	return ref, hash
}

// locate works like find, and also returns the layout of the entry.
func (t *table) locate(key []byte) (ref reference, l layout, hash uint64) {
	s, has := t.shard, false
	if t.found.ref != 0 {
		l, has = s.entry(t.found.ref).layoutFor(key)
	}
	if !has {
		if hash = t.hash(key); !t.lookUp(key, hash) {
			return 0, l, hash
		}
		l = s.entry(t.found.ref).layout()
	}
	if l.expires && t.hidden(s.entry(t.found.ref), l) {
		if t.custody() != Foreign {
			t.removeExpired()
		}
		return 0, l, t.hash(key)
	}
	return t.found.ref, l, hash
}

// Expect makes the next lookup first try the cell in which Prefetch has seen its
// key. The lookup compares the keys, so a stale hint does no harm.
func (t *table) Expect(h *Hint) { t.found = t.hinted(h) }

// hinted returns the place in which Prefetch has seen a key. The place is empty,
// or has a key with the same tag.
func (t *table) hinted(h *Hint) place {
	if h.at == 0 || t.buckets == 0 {
		return place{}
	}
	at := t.shard.bucketRef(t.buckets, t.buckets.index(h.hash))
	if b := t.shard.bucket(at); b.tags[h.cell] == tagOf(h.hash) {
		return place{ref: b.refs[h.cell], bucket: at, cell: h.cell}
	}
	return place{}
}

// findPlace works like find, but also deletes an expired key that the store
// retains. Use it before you add the key.
func (t *table) findPlace(key []byte) (ref reference, hash uint64) {
	if ref, hash = t.find(key); ref == 0 && t.found.ref != 0 {
		t.removeExpired()
	}
	return ref, hash
}

// lookUp stores the place of a key in t.found, even if the key has expired. It
// returns false if the key is absent.
func (t *table) lookUp(key []byte, hash uint64) bool {
	s := t.shard
	t.found = place{}
	if t.buckets == 0 {
		return false
	}
	tag := tagOf(hash)
	for at := s.bucketRef(t.buckets, t.buckets.index(hash)); at != 0; {
		b := s.bucket(at)
		for set := b.match(tag); set != 0; set &= set - 1 {
			cell := cellOf(set)
			if s.entry(b.refs[cell]).hasKey(key) {
				t.found = place{ref: b.refs[cell], bucket: at, cell: uint8(cell)}
				return true
			}
		}
		at = b.next()
	}
	return false
}

// hidden reports whether an entry has expired and is invisible.
func (t *table) hidden(e entry, l layout) bool {
	at := e.expiry(l)
	return at != 0 && at <= t.nowMillis && !t.showsExpired
}

// view returns an entry as an Entry.
func (t *table) view(e entry, l layout) (view Entry) {
	t.fill(&view, e, l)
	return view
}

// fill sets every field of an Entry from an entry.
func (t *table) fill(view *Entry, e entry, l layout) {
	view.Type = e.kindType()
	view.Form = e.form()
	view.ExpireAtMillis = e.expiry(l)
	if e.hasObject() {
		view.Object = t.objects.list[e.object(l)].Object
		view.Value = nil
	} else {
		view.Object = nil
		view.Value = e.value(l)
	}
}

// Len returns the number of keys.
func (t *table) Len() int { return int(t.account.keys.load()) }

// Get returns the value of a key, and records this use of the key.
func (t *table) Get(key []byte) (e Entry, found bool) {
	found = t.Load(key, &e)
	return e, found
}

// Load works like Get, but stores the value in an Entry of the caller.
func (t *table) Load(key []byte, into *Entry) (found bool) {
	ref, l, _ := t.locate(key)
	if ref == 0 {
		*into = Entry{}
		return false
	}
	e := t.shard.entry(ref)
	t.fill(into, e, l)
	t.noteUse(e)
	return true
}

// GetString returns the value of a key that is a String, and records this use
// of the key.
func (t *table) GetString(key []byte) (value []byte, kind Type, found bool) {
	ref, l, _ := t.locate(key)
	if ref == 0 {
		return nil, 0, false
	}
	e := t.shard.entry(ref)
	t.noteUse(e)
	if kind = e.kindType(); kind != String {
		return nil, kind, true
	}
	return e.value(l), String, true
}

// UsedAtMillis returns the time of a key's last use.
func (t *table) UsedAtMillis(key []byte) (atMillis int64, found bool) {
	ref, _ := t.find(key)
	if ref == 0 {
		return 0, false
	}
	return t.shard.entry(ref).usedAtMillis(t.nowMillis), true
}

// MaxIdleSeconds is the longest idle time that an entry can represent. Longer
// idle times wrap around and appear too short.
const MaxIdleSeconds = usedMask

// SetUsedAt sets the time of a key's last use. With an LFU policy, it does
// nothing.
func (t *table) SetUsedAt(key []byte, atMillis int64) {
	if ref, _ := t.find(key); ref != 0 && t.shard.frequency.Load() == nil {
		t.shard.entry(ref).setUsed(atMillis)
	}
}

// Peek returns the value of a key, and does not record a use of the key.
func (t *table) Peek(key []byte) (Entry, bool) {
	ref, _ := t.find(key)
	if ref == 0 {
		return Entry{}, false
	}
	e := t.shard.entry(ref)
	return t.view(e, e.layout()), true
}

// Usage returns the number of bytes that a key adds to the slot's account.
func (t *table) Usage(key []byte) (int64, bool) {
	ref, _ := t.find(key)
	if ref == 0 {
		return 0, false
	}
	e := t.shard.entry(ref)
	l := e.layout()
	usage := t.room(ref, l) + shareBytes
	if e.hasObject() {
		usage += t.objects.list[e.object(l)].bytes
	}
	return usage, true
}

// Delete removes a key.
func (t *table) Delete(key []byte) bool {
	ref, _ := t.find(key)
	if ref == 0 {
		return false
	}
	t.remove()
	return true
}

// clearAtOnce is the largest number of keys whose memory Clear frees itself. If
// a slot has more, Tidy does it later. The reason is FLUSHALL, which clears all
// slots while every slot is locked.
const clearAtOnce = 16

// Clear removes every key.
func (t *table) Clear() {
	t.touchAll()
	t.addChanges(t.account.keys.load())
	t.found = place{}
	t.dropObjects()
	if t.buckets != 0 {
		t.shard.discardTable(t.buckets, t.Len(), t.account.bytes.load()-int64(t.Len())*shareBytes, t.Len() <= clearAtOnce)
	}
	t.buckets, t.sweepAt = 0, 0
	t.nextExpiry.Store(never)
	t.addKeys(-t.account.keys.load())
	t.addExpiring(-t.account.expiring.load())
	t.account.bytes.set(0)
}
