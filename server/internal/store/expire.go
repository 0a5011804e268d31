package store

import (
	"math"

	"slotbench/internal/redis/slot"
)

// never is the value of nextExpiry if no key expires.
const never = math.MaxInt64

// sweepAtOnce is the largest number of entries that a sweep examines each time
// it locks a slot.
const sweepAtOnce = 128

// Expire deletes expired keys, by the Arena's own Expirer.
func (a *Arena) Expire(nowMillis int64, limit int) (deleted int, more bool) {
	a.sweeping.Lock()
	defer a.sweeping.Unlock()
	return a.expirer.Expire(nowMillis, limit)
}

// Expirer goes round the slots of an Arena, and deletes expired keys. Several
// can do so at the same time, each on one goroutine.
type Expirer struct {
	arena *Arena
	at    int // the slot at which the next Expire begins
}

// NewExpirer returns an Expirer that begins at a slot.
func NewExpirer(a *Arena, first slot.Slot) *Expirer { return &Expirer{a, int(first)} }

// Expire works like Store.Expire. It locks only slots that have an expired key,
// and skips groups of slots in which no key has an expiry.
func (x *Expirer) Expire(nowMillis int64, limit int) (deleted int, more bool) {
	a := x.arena
	if a.retains.Load() {
		return 0, false
	}
	for range len(a.groups) + 1 { // if the last call has ended within a group, that group is handled twice
		if a.groups[x.at/GroupSlots].expiring.Load() > 0 {
			n, whole := x.expireGroup(nowMillis, &limit)
			deleted += n
			if !whole {
				return deleted, true
			}
		}
		x.at = (x.at/GroupSlots + 1) * GroupSlots % len(a.tables)
	}
	return deleted, false
}

// expireGroup deletes the expired keys in the rest of a group. It subtracts the
// number of examined entries from limit. atEnd reports whether it
// reached the end of the group.
func (x *Expirer) expireGroup(nowMillis int64, limit *int) (deleted int, atEnd bool) {
	a := x.arena
	for end := (x.at/GroupSlots + 1) * GroupSlots; x.at < end; x.at++ {
		t := &a.tables[x.at]
		for t.nextExpiry.Load() <= nowMillis && t.custody() == Owned {
			if *limit <= 0 {
				return deleted, false
			}
			s := slot.Slot(x.at)
			if _, ok := a.TryLock(s, nowMillis); !ok {
				break // the slot may stay locked for a long time; a later call returns to it
			}
			numExamined, n := t.expire(min(*limit, sweepAtOnce))
			a.Unlock(s)
			*limit -= numExamined
			deleted += n
		}
	}
	x.at--
	return deleted, true
}

// Expires reports whether any key has an expiry.
func (a *Arena) Expires() bool {
	for i := range a.groups {
		if a.groups[i].expiring.Load() > 0 {
			return true
		}
	}
	return false
}

// Expired returns the number of keys that were deleted because they had
// expired.
func (a *Arena) Expired() int64 {
	return a.sum(func(s *shard) int64 { return s.expired.Load() })
}

// Retain sets whether the store keeps expired keys. Retained keys are invisible.
func (a *Arena) Retain(on bool) { a.retains.Store(on) }

// Retains reports whether the store keeps expired keys.
func (a *Arena) Retains() bool { return a.retains.Load() }

// SetNow replaces the time that was passed to Lock.
func (t *table) SetNow(nowMillis int64) {
	t.nowMillis = nowMillis
	t.found = place{}
}

// KeepDue sets whether expired keys are visible until Unlock. It returns the
// previous setting.
func (t *table) KeepDue(on bool) (was bool) {
	was, t.showsExpired = t.showsExpired, on
	return was
}

// noteExpired must be called before an expired entry is removed. It reports the
// key to the OnShed callback, and keeps the removal from counting as a change.
func (t *table) noteExpired(e entry) {
	t.addChanges(-1)
	t.noteShed(e)
}

// removeExpired removes the expired key at t.found.
func (t *table) removeExpired() {
	t.noteExpired(t.shard.entry(t.found.ref))
	t.remove()
	t.shard.expired.Add(1)
}

// ExpireKey deletes a key if it has expired, even if the store retains such
// keys. It returns true if the key exists and will expire later.
func (t *table) ExpireKey(key []byte) (expires bool) {
	defer t.KeepDue(t.KeepDue(true)) // makes expired keys visible until ExpireKey returns
	ref, _ := t.find(key)
	if ref == 0 {
		return false
	}
	e := t.shard.entry(ref)
	at := e.expiry(e.layout())
	if at == 0 || at > t.nowMillis {
		return at != 0
	}
	t.removeExpired()
	return false
}

// Expire deletes expired keys of the slot, unless the store retains them.
func (t *table) Expire(limit int) { t.expire(limit) }

// expire implements Expire, and has the results of sweep.
func (t *table) expire(limit int) (numExamined, deleted int) {
	if t.showsExpired || t.nextExpiry.Load() > t.nowMillis || t.custody() != Owned {
		return 0, 0
	}
	return t.sweep(limit)
}

// sweep deletes expired keys of the slot. It continues where the previous call
// stopped, and examines about limit entries. numExamined counts both
// entries and buckets.
func (t *table) sweep(limit int) (numExamined, deleted int) {
	if t.sweepAt == 0 {
		t.sweepMin = never
	}
	for numExamined < limit && t.buckets != 0 {
		at := t.buckets.index(t.sweepAt)
		next := nextPosition(t.sweepAt, t.buckets.mask(at))
		chain := t.shard.bucketRef(t.buckets, at)
		entries, n := t.sweepChain(chain)
		numExamined += 1 + entries
		if n > 0 {
			deleted += n
			t.contract(chain)
		}
		t.sweepAt = next
		if next == 0 {
			break
		}
	}
	if t.buckets == 0 {
		t.sweepAt, t.sweepMin = 0, never
	}
	if t.sweepAt == 0 {
		t.nextExpiry.Store(t.sweepMin)
	}
	if deleted > 0 {
		t.shard.expired.Add(int64(deleted))
	}
	return numExamined, deleted
}

// sweepChain deletes the expired keys in a chain of buckets. It skips buckets
// in which no key has an expiry.
func (t *table) sweepChain(chain reference) (looked, deleted int) {
	for ref := chain; ref != 0; ref = t.shard.bucket(ref).next() {
		b := t.shard.bucket(ref)
		if !b.expires() {
			continue
		}
		b.more &^= moreExpires
		for set := b.filled(); set != 0; set &= set - 1 {
			cell := cellOf(set)
			e := t.shard.entry(b.refs[cell])
			l := e.layout()
			looked++
			switch at := e.expiry(l); {
			case at == 0:
			case at <= t.nowMillis:
				t.noteExpired(e)
				t.drop(place{ref: b.refs[cell], bucket: ref, cell: uint8(cell)})
				deleted++
			default:
				b.more |= moreExpires
				t.sweepMin = min(t.sweepMin, at)
			}
		}
	}
	return looked, deleted
}
