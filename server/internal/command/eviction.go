package command

import (
	"math"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// Eviction says which keys the server deletes if it uses more memory than
// maxmemory.
type Eviction struct {
	Policy    string // one of EvictionPolicies
	Samples   int    // number of keys sampled for each eviction
	Tenacity  int    // 0 to 100, as maxmemory-eviction-tenacity: how long clients may wait for deletions
	Frequency store.Frequency
}

// NoEviction is the name of the policy that deletes no keys.
const NoEviction = "noeviction"

// EvictionPolicies returns the names of the policies, in Redis's order.
func EvictionPolicies() []string {
	return []string{"volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl", "allkeys-lru", "allkeys-lfu", "allkeys-random", NoEviction}
}

var evictionPolicies = map[string]store.Eviction{
	"volatile-lru":    {Volatile: true, By: store.ByUse},
	"volatile-lfu":    {Volatile: true, By: store.ByFrequency},
	"volatile-random": {Volatile: true, By: store.AtRandom},
	"volatile-ttl":    {Volatile: true, By: store.ByExpiry},
	"allkeys-lru":     {By: store.ByUse},
	"allkeys-lfu":     {By: store.ByFrequency},
	"allkeys-random":  {By: store.AtRandom},
}

// eviction deletes keys while the server uses more memory than maxmemory. Event
// loops do most of the work, and a goroutine does the rest:
//
//	event loop, once a round: deletes keys for a short time
//	        |
//	        v  still too much memory, for example because maxmemory was lowered
//	goroutine: deletes keys in steps until the memory is below maxmemory
//
// Each loop has an Evictor of its own, so that deleting grows with writing. A
// key's slot is locked only while the key is deleted.
type eviction struct {
	policy       atomic.Pointer[Eviction]
	evictor      *store.Evictor // for all but the event loops; nil: the store does not support eviction
	evicting     sync.Mutex     // held while evictor is in use
	inBackground atomic.Bool    // the goroutine is running

	_ [cacheLineBytes]byte

	claimed     atomic.Int64 // bytes of the excess that Evictors are freeing right now
	keys        atomic.Int64 // number of evicted keys since CONFIG RESETSTAT
	sinceMillis atomic.Int64 // when the memory last rose above maxmemory; 0: it is below
	totalMillis atomic.Int64 // total time above maxmemory before sinceMillis

	_ [cacheLineBytes]byte
}

// cacheLineBytes is the distance that keeps fields which are often written away
// from those that every command reads.
const cacheLineBytes = 64

// maxClaimBytes is the largest part of the excess that an Evictor takes on at a
// time. The rest is left to others.
const maxClaimBytes = 64 << 10

// maxEvictNanos is how long, at most, an event loop deletes keys in one round.
// The bound applies even if memory use is still growing.
const maxEvictNanos = int64(20 * time.Millisecond)

// maxHinderedNanos is how long an event loop tries to delete a key while the slots
// are locked. A script may hold them for seconds.
const maxHinderedNanos = int64(500 * time.Microsecond)

// backgroundPause is how long the goroutine sleeps while others are deleting
// the remaining excess.
const backgroundPause = 100 * time.Microsecond

// evictionPolicy returns the current settings. If none were set, the policy is
// NoEviction.
func (d *Dispatcher) evictionPolicy() Eviction {
	if e := d.eviction.policy.Load(); e != nil {
		return *e
	}
	return Eviction{Policy: NoEviction}
}

// SetEviction changes the settings. Call SetMaxMemory afterwards.
func (d *Dispatcher) SetEviction(e Eviction) {
	if d.eviction.evictor == nil {
		return
	}
	d.eviction.policy.Store(&e)
	var counts *store.Frequency
	if e.countsUses() {
		counts = &e.Frequency
	}
	d.arena.SetFrequency(counts)
}

// countsUses reports whether the policy is LFU. The store must then count how
// often each key is used. Otherwise, it notes when each key was last used.
func (e Eviction) countsUses() bool { return evictionPolicies[e.Policy].By == store.ByFrequency }

// EvictedBy returns the property by which the current policy chooses keys.
func (d *Dispatcher) EvictedBy() store.Criterion {
	if e, ok := evictionPolicies[d.evictionPolicy().Policy]; ok {
		return e.By
	}
	return store.AtRandom
}

// nanos returns how long clients may wait for deletions. The formula is
// Redis's.
func (e Eviction) nanos() int64 {
	const unit = 50 * float64(time.Microsecond)
	switch {
	case e.Tenacity <= 10:
		return int64(unit * float64(e.Tenacity))
	case e.Tenacity < 100:
		return int64(10 * unit * math.Pow(1.15, float64(e.Tenacity-10)))
	}
	return math.MaxInt64
}

// mayEvict reports whether a key may be evicted. If key is nil, it reports
// whether any key in the slot may be evicted. Otherwise the caller holds the slot's lock.
//
// Keys that are moving between nodes must stay. If a slot is arriving, this node
// does not own it yet, and later changes of a key may need its old value.
// If MIGRATE is sending a key, the key would still appear on the other node.
func (d *Dispatcher) mayEvict(s slot.Slot, key []byte) bool {
	if d.Router != nil {
		switch d.Router.Route(s).Kind {
		case topology.Mine, topology.Migrating:
		default:
			return false
		}
	}
	return !d.Flights.Holds(s, key)
}

// newEvictor returns an Evictor for the store, or nil if that supports none.
func (d *Dispatcher) newEvictor() *store.Evictor {
	if d.arena == nil {
		return nil
	}
	return store.NewEvictor(d.arena, rand.Uint64, d.mayEvict)
}

// evict deletes keys until the memory is below maxmemory, or until clients have
// waited for as long as the settings permit. It returns false if there is no
// key left that it may delete. by is the caller's own Evictor, or nil.
func (d *Dispatcher) evict(by *store.Evictor, nowMillis int64) (found bool) {
	e, v := d.evictionPolicy(), &d.eviction
	policy, evicts := evictionPolicies[e.Policy]
	if !evicts || v.evictor == nil {
		return false
	}
	if by == nil {
		if !v.evicting.TryLock() {
			return true // another goroutine continues
		}
		defer v.evicting.Unlock()
		by = v.evictor
	}
	policy.Samples = e.Samples
	begun, patience, before := d.Clock(), e.nanos(), by.Evicted()
	least := d.maxmemory.excess.Load() // excess left by the previous call
	found, late := true, false
	for found && !late {
		excess, claim := v.claim(d.excess)
		if claim == 0 {
			break
		}
		freedBefore := by.Freed()
		freedSoFar, progressed := int64(-1), int64(0)
		found = by.Evict(policy, nowMillis, func() bool {
			freed := by.Freed() - freedBefore
			if freed >= claim {
				return false
			}
			took := d.Clock() - begun
			late = freed > 0 && took > patience && (excess-freed <= least || took >= maxEvictNanos) // even a tenacity of 0 makes progress
			if freed != freedSoFar {
				freedSoFar, progressed = freed, took
			}
			late = late || took-progressed > maxHinderedNanos
			return !late
		})
		v.claimed.Add(-claim)
	}
	v.keys.Add(by.Evicted() - before)
	d.latency.note(eventEvictionCycle, nowMillis, d.Clock()-begun)
	if found && late && !v.inBackground.Swap(true) {
		d.Go(d.evictRest)
	}
	return found
}

// claim takes on a part of the excess that nobody else is freeing. Without
// claims, all loops would free the same excess, and delete too many keys. The
// caller must subtract its part from v.claimed when it is done.
func (v *eviction) claim(measure func() int64) (excess, part int64) {
	for {
		claimed := v.claimed.Load() // before the measurement, which then includes the claims that have ended
		excess = measure()
		part = min(excess-claimed, maxClaimBytes)
		if part <= 0 {
			return excess, 0
		}
		if v.claimed.CompareAndSwap(claimed, claimed+part) {
			return excess, part
		}
	}
}

// evictRest deletes keys until the memory is below maxmemory. It works in short
// steps, so that event loops can also delete keys.
func (d *Dispatcher) evictRest() {
	defer d.eviction.inBackground.Store(false)
	for before := int64(-1); d.excess() > 0; {
		select {
		case <-d.Done:
			return
		default:
		}
		if !d.evict(nil, d.NowMillis()) {
			return
		}
		if now := d.eviction.evicted(); now != before {
			before = now
			runtime.Gosched()
			continue
		}
		time.Sleep(backgroundPause)
	}
}

// noteExcess tracks how long memory use has been above maxmemory. The parameter
// exceeds says whether it is above maxmemory now.
func (v *eviction) noteExcess(exceeds bool, nowMillis int64) {
	switch since := v.sinceMillis.Load(); {
	case exceeds && since == 0:
		v.sinceMillis.CompareAndSwap(0, nowMillis)
	case !exceeds && since != 0 && v.sinceMillis.CompareAndSwap(since, 0):
		v.totalMillis.Add(max(0, nowMillis-since))
	}
}

// evicted returns the number of keys that were evicted since CONFIG RESETSTAT.
func (v *eviction) evicted() int64 { return v.keys.Load() }

func (v *eviction) resetStats() {
	v.keys.Store(0)
	v.totalMillis.Store(0)
}

// exceeded returns how long memory use has been continuously above maxmemory.
// total also includes the earlier periods since CONFIG RESETSTAT.
func (v *eviction) exceeded(nowMillis int64) (now, total int64) {
	if since := v.sinceMillis.Load(); since != 0 {
		now = max(0, nowMillis-since)
	}
	return now, now + v.totalMillis.Load()
}
