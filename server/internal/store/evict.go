package store

import (
	"runtime"
	"sort"

	"slotbench/internal/redis/slot"
)

// Eviction is a policy for deleting keys when there is too little memory.
type Eviction struct {
	Volatile bool // delete only keys that have an expiry
	By       Criterion
	Samples  int // average number of keys that are compared for each deletion
}

// MaxSamples is the largest value of Eviction.Samples that has an effect. Clients
// wait while keys are compared, and more samples would hardly find better keys.
const MaxSamples = 1024

// Criterion is the property by which an Eviction compares keys.
type Criterion uint8

// The criteria decide which key is deleted first: the least recently used, the
// least frequently used, the one that expires first, or a random one.
const (
	ByUse Criterion = iota
	ByFrequency
	ByExpiry
	AtRandom
)

// Evictor deletes keys to free memory. Like Redis, it does not find the very
// best key to delete. For each deletion, it compares a few random keys with the
// best keys from earlier comparisons, called candidates. Unlike Redis, it
// does not delete a candidate that has been used since it was sampled.
//
// Several Evictors can work in one Arena at the same time. They share nothing
// but the slots.
type Evictor struct {
	arena     *Arena
	random    func() uint64
	mayDelete func(s slot.Slot, key []byte) bool

	keys      int64    // number of keys that were deleted
	freed     int64    // bytes by which the slots' accounts have fallen
	policy    Eviction // the policy for which the candidates were found
	pool      [poolSize]candidate
	n         int     // number of candidates in pool; the last one is deleted first
	toExamine int     // number of keys to examine before the next deletion
	sums      []int64 // for each group of slots, the number of keys in it and in all groups before it
	picks     int     // calls to pick that remain until v.sums is recomputed
	resume    search
	hindered  bool // an attempt has failed because of other users of the keys
}

// candidate is a key that may be deleted soon.
type candidate struct {
	rank int64 // candidates with a lower rank are deleted first
	slot slot.Slot
	key  []byte // the memory is reused for other candidates
}

// search is a position in a slot. If sample has examined many buckets without
// finding a candidate, the next sample continues there. This happens in large
// slots where few keys have an expiry.
type search struct {
	slot  slot.Slot
	at    uint32 // the next bucket
	valid bool   // the next sample continues here; otherwise, it begins in a random slot
}

const (
	poolSize   = 16
	maxKeptKey = 1 << 10 // if a candidate's key is longer than this, its memory is not reused
	// picksPerCount is the number of calls to pick between recounts of all keys. A
	// count takes as long as several picks.
	picksPerCount = 64
	// sampleBuckets is the largest number of buckets that sample examines
	// before it unlocks the slot.
	sampleBuckets = 512
	// maxFailures is the largest number of failed attempts to delete one key.
	// An attempt fails if the slot is locked, or if the key must stay.
	maxFailures = 256
	// maxRefusedPicks is the number of random slots that mayDelete may refuse
	// before all slots are searched.
	maxRefusedPicks = 16
)

// NewEvictor returns an Evictor. random must return 64 random bits. mayDelete
// reports whether a key may be deleted or, if key is nil, whether the slot
// has any such keys. With a key, it is called while the slot is locked. It must not
// use the store.
func NewEvictor(a *Arena, random func() uint64, mayDelete func(s slot.Slot, key []byte) bool) *Evictor {
	return &Evictor{arena: a, random: random, mayDelete: mayDelete, sums: make([]int64, len(a.groups))}
}

// Evicted returns the number of keys that this Evictor has deleted.
func (v *Evictor) Evicted() int64 { return v.keys }

// Freed returns about how many bytes this Evictor has freed, also by deleting
// expired keys that it came across.
func (v *Evictor) Freed() int64 { return v.freed }

// Evict deletes keys as long as more() returns true. It returns false if
// it finds no further key that may be deleted. Keys in a locked slot may be
// deleted later, so Evict goes on trying, and more() must limit the time.
// Only one goroutine at a time may use an Evictor.
func (v *Evictor) Evict(e Eviction, nowMillis int64, more func() bool) (found bool) {
	if e != v.policy {
		v.policy, v.n, v.toExamine, v.picks, v.resume = e, 0, 0, 0, search{}
	}
	for more() {
		v.hindered = false
		switch {
		case v.evictOne(nowMillis):
		case v.hindered:
			runtime.Gosched()
		default:
			return false
		}
	}
	return true
}

// evictOne looks for candidates, and deletes the best one. It returns false if
// it cannot delete any key.
func (v *Evictor) evictOne(nowMillis int64) bool {
	v.toExamine = min(v.toExamine+v.policy.Samples, MaxSamples)
	for failures := 0; failures < maxFailures; failures++ {
		if v.toExamine > 0 || v.n == 0 {
			seen, anyKeys := v.sample(nowMillis)
			if !anyKeys && v.n == 0 {
				return false
			}
			v.toExamine -= seen
			if !anyKeys {
				v.toExamine = 0
			}
			if seen > 0 {
				failures-- // this sample has found candidates, so it is not a failure
			}
			continue
		}
		v.n--
		if v.remove(&v.pool[v.n], nowMillis) {
			v.keys++
			return true
		}
	}
	return false
}

// sample examines the keys of a random bucket, and offers them as candidates.
// numOffered is how many it offered. anyKeys is false if the store has no
// keys to choose from.
func (v *Evictor) sample(nowMillis int64) (numOffered int, anyKeys bool) {
	from := v.resume
	v.resume.valid = false
	if !from.valid || !v.mayDelete(from.slot, nil) {
		if from.slot, anyKeys = v.pickAllowed(); !anyKeys {
			return 0, false
		}
		from.at = uint32(v.random())
	}
	if _, ok := v.arena.TryLock(from.slot, nowMillis); !ok {
		v.hindered = true
		return 0, true
	}
	t := &v.arena.tables[from.slot]
	defer v.unlock(from.slot, t.account.bytes.load())
	t.Expire(expiredPerKey)
	if v.keysOf(t) == 0 {
		return 0, true
	}
	for range sampleBuckets {
		from.at %= t.buckets.n()
		chain := t.shard.bucketRef(t.buckets, from.at)
		if !v.policy.Volatile || t.shard.mayExpire(chain) {
			t.eachOf(chain, func(e entry, l layout) {
				if !v.policy.Volatile || e.expiry(l) != 0 {
					numOffered++
					v.offer(v.rank(t, e, l), from.slot, e.key(l))
				}
			})
		}
		if numOffered > 0 {
			return numOffered, true
		}
		from.at++
	}
	from.valid = true
	v.resume = from
	return 0, true
}

// unlock unlocks a slot, and counts what was freed since its account had a
// number of bytes.
func (v *Evictor) unlock(s slot.Slot, bytesBefore int64) {
	v.freed += bytesBefore - v.arena.tables[s].account.bytes.load()
	v.arena.Unlock(s)
}

// mayExpire reports whether a chain of buckets may have a key with an expiry.
func (s *shard) mayExpire(chain reference) bool {
	for ; chain != 0; chain = s.bucket(chain).next() {
		if s.bucket(chain).expires() {
			return true
		}
	}
	return false
}

// keysOf returns the number of keys in a slot that the policy may delete.
func (v *Evictor) keysOf(t *table) int64 {
	if v.policy.Volatile {
		return t.account.expiring.load()
	}
	return t.account.keys.load()
}

// pickAllowed returns a slot whose keys may be deleted; ok is false if there is none.
// It locks no slot. A slot that is arriving from another node may hold nearly all keys,
// and is nearly always locked. It must neither hide the other keys, nor make an Evictor
// wait for its own.
func (v *Evictor) pickAllowed() (s slot.Slot, ok bool) {
	for range maxRefusedPicks {
		s, ok = v.pick()
		if ok && v.mayDelete(s, nil) {
			return s, true
		}
		if v.sums[len(v.sums)-1] == 0 {
			return 0, false
		}
	}
	slots := len(v.arena.tables)
	first := int(v.random() % uint64(slots))
	for i := range slots {
		s = slot.Slot((first + i) % slots)
		if v.keysOf(&v.arena.tables[s]) > 0 && v.mayDelete(s, nil) {
			return s, true
		}
	}
	return 0, false
}

// pick returns a random slot. The more keys a slot has, the more likely it is
// to be picked. ok is false if there are no keys, or if their number has just
// changed.
func (v *Evictor) pick() (s slot.Slot, ok bool) {
	if v.picks == 0 {
		v.count()
	}
	v.picks--
	total := v.sums[len(v.sums)-1]
	if total == 0 {
		v.picks = 0
		return 0, false
	}
	preceding := int64(v.random() % uint64(total))
	group := sort.Search(len(v.sums), func(i int) bool { return v.sums[i] > preceding })
	if group > 0 {
		preceding -= v.sums[group-1]
	}
	for s := group * GroupSlots; s < (group+1)*GroupSlots; s++ {
		keys := v.keysOf(&v.arena.tables[s])
		if preceding < keys {
			return slot.Slot(s), true
		}
		preceding -= keys
	}
	v.picks = 0
	return 0, false
}

// count recomputes v.sums.
func (v *Evictor) count() {
	sum := int64(0)
	for i := range v.arena.groups {
		if g := &v.arena.groups[i]; v.policy.Volatile {
			sum += g.expiring.Load()
		} else {
			sum += g.keys.Load()
		}
		v.sums[i] = sum
	}
	v.picks = picksPerCount
}

// rank returns the rank of an entry as a candidate.
func (v *Evictor) rank(t *table, e entry, l layout) int64 {
	switch f := t.shard.frequency.Load(); {
	case v.policy.By == ByUse:
		return e.usedAtMillis(t.nowMillis)
	case v.policy.By == ByExpiry:
		return e.expiry(l)
	case v.policy.By == ByFrequency && f != nil:
		return int64(f.now(e, t.nowMillis))
	}
	return int64(v.random() >> 1)
}

// offer adds a key to the candidates. If the pool is full, the key replaces the
// candidate with the highest rank, or is ignored if its own rank is higher.
func (v *Evictor) offer(rank int64, s slot.Slot, key []byte) {
	at := v.n // candidates at higher indexes have a lower rank
	for at > 0 && v.pool[at-1].rank <= rank {
		if c := &v.pool[at-1]; c.rank == rank && c.slot == s && string(c.key) == string(key) {
			return
		}
		at--
	}
	var c candidate
	switch {
	case v.n < poolSize:
		c = v.pool[v.n]
		copy(v.pool[at+1:v.n+1], v.pool[at:v.n])
		v.n++
	case at > 0:
		c = v.pool[0]
		at--
		copy(v.pool[:at], v.pool[1:at+1])
	default:
		return
	}
	if cap(c.key) > maxKeptKey {
		c.key = nil
	}
	v.pool[at] = candidate{rank, s, append(c.key[:0], key...)}
}

// remove deletes the key of a candidate. It returns false if the key was used
// since it became a candidate, or cannot be deleted now.
func (v *Evictor) remove(c *candidate, nowMillis int64) bool {
	if _, ok := v.arena.TryLock(c.slot, nowMillis); !ok {
		v.hindered = true
		return false
	}
	t := &v.arena.tables[c.slot]
	defer v.unlock(c.slot, t.account.bytes.load())
	ref, _ := t.find(c.key)
	if ref == 0 || v.arena.Retains() || !v.mayDelete(c.slot, c.key) {
		return false
	}
	e := t.shard.entry(ref)
	l := e.layout()
	lostExpiry := v.policy.Volatile && e.expiry(l) == 0
	if lostExpiry || v.usedSinceSampled(c, t, e, l) {
		v.hindered = true
		return false
	}
	t.noteExpired(e) // like the deletion of an expired key, this does not count as a change
	t.remove()
	return true
}

// usedSinceSampled reports whether a candidate's key has become a worse choice than
// it was when it was sampled.
func (v *Evictor) usedSinceSampled(c *candidate, t *table, e entry, l layout) bool {
	return v.policy.By != AtRandom && v.rank(t, e, l) > c.rank
}
