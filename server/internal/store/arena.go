package store

import (
	"hash/maphash"
	"sync"
	"sync/atomic"
	"unsafe"

	"slotbench/internal/redis/slot"
)

// Arena is a Store. It keeps keys, values and tables outside of the memory that
// Go's garbage collector scans. A lookup follows the top row of this diagram,
// and usually reads one cache line at each step:
//
//	slot -> table -> buckets -> entries
//	          |         \________/
//	        account     in the shard that the slot's number selects
type Arena struct {
	tables []table
	shards []shard // their number is a power of two
	groups []group

	heapBytes int64 // see space.heapBytes

	host    atomic.Pointer[Host]
	retains atomic.Bool
	onShed  func(keys [][]byte) // the callback set by OnShed; changes only while every slot is locked

	// Commands read the fields above, and never write them.
	_ [cacheLineBytes]byte

	changes changeSum

	sweeping sync.Mutex // held during Expire
	expirer  Expirer

	short     chan struct{} // holds a token when Provide must allocate memory
	providing sync.Mutex    // held during Provide

	tidying sync.Mutex // held during Tidy
	tidyAt  int        // the shard at which the next Tidy begins
}

var _ Store = (*Arena)(nil)

// NewArena returns a Store with n slots. processors is the number of processors
// that may use it at the same time.
func NewArena(n slot.Count, processors int) *Arena {
	space := planSpace(processors, freeSpace)
	a := &Arena{
		heapBytes: space.heapBytes,
		tables:    make([]table, n),
		groups:    make([]group, n/GroupSlots),
		changes:   changeSum{stale: make([]atomic.Uint64, (n+63)/64), summed: make([]int64, n)},
		short:     make(chan struct{}, 1),
		shards:    make([]shard, space.shards),
	}
	hugePages(unsafe.Pointer(unsafe.SliceData(a.tables)), uintptr(n)*unsafe.Sizeof(table{}))
	a.SetHost(noHost{})
	a.expirer.arena = a
	seed := maphash.MakeSeed()
	for i := range a.shards {
		a.shards[i].init(a, seed, uintptr(space.reachBytes))
	}
	for i := range a.tables {
		t := &a.tables[i]
		t.shard, t.group = a.shardOf(slot.Slot(i)), &a.groups[i/GroupSlots]
		t.slot = slot.Slot(i)
		t.nextExpiry.Store(never)
	}
	return a
}

// hash returns a key's hash. All tables use the same hash function.
func (a *Arena) hash(key []byte) uint64 { return maphash.Bytes(a.shards[0].seed, key) }

func (a *Arena) shardOf(s slot.Slot) *shard { return &a.shards[int(s)&(len(a.shards)-1)] }

// sum adds up a number over all shards.
func (a *Arena) sum(of func(*shard) int64) (sum int64) {
	for i := range a.shards {
		sum += of(&a.shards[i])
	}
	return sum
}

// Count returns the number of slots.
func (a *Arena) Count() slot.Count { return slot.Count(len(a.tables)) }

// Lock locks a slot.
func (a *Arena) Lock(s slot.Slot, nowMillis int64) Table {
	t := &a.tables[s]
	t.mu.Lock()
	t.nowMillis = nowMillis
	t.found, t.showsExpired = place{}, false
	return t
}

// TryLock locks a slot if no other goroutine has locked it.
func (a *Arena) TryLock(s slot.Slot, nowMillis int64) (Table, bool) {
	t := &a.tables[s]
	if !t.mu.TryLock() {
		return nil, false
	}
	t.nowMillis = nowMillis
	t.found, t.showsExpired = place{}, false
	return t, true
}

// Unlock unlocks a slot.
func (a *Arena) Unlock(s slot.Slot) {
	t := &a.tables[s]
	if t.hasShed {
		a.onShed(t.TakeShed())
	}
	t.mu.Unlock()
}

// Account returns a slot's account.
func (a *Arena) Account(s slot.Slot) Account { return a.tables[s].read() }

// GroupKeys returns the number of keys in a group of slots.
func (a *Arena) GroupKeys(i int) int64 { return a.groups[i].keys.Load() }

// KeyCounts returns the number of all keys, and of those with an expiry.
func (a *Arena) KeyCounts() (keys, expiring int64) {
	for i := range a.groups {
		keys += a.groups[i].keys.Load()
		expiring += a.groups[i].expiring.Load()
	}
	return keys, expiring
}

// ResetUse sets every slot's Use to zero.
func (a *Arena) ResetUse() {
	for i := range a.tables {
		a.tables[i].resetUse()
	}
}

// reserveBytes returns the number of bytes that ordinary commands must leave
// free in a shard. Some allocations need this reserve, since they must not
// fail, or since their size was not known before the command ran. Examples are
// an expiry for an existing key, and a short command that creates a value of
// MaxValueBytes.
func (s *shard) reserveBytes() int64 {
	return int64(max(s.reach/reservePart, min(leastReserve, s.reach/8*5)))
}

const (
	reservePart  = 32
	leastReserve = MaxValueBytes + MaxValueBytes/4
)

// Full reports whether a slot's shard, or Go's heap, has too little free memory
// for a command of the given size.
func (a *Arena) Full(s slot.Slot, bytes int64) bool {
	return a.shardOf(s).full(bytes) || a.heapFull(bytes)
}

func (s *shard) full(bytes int64) bool { return s.room.Load() < bytes+s.reserveBytes() }
