package hitcurve

import (
	"math"

	"slotbench/internal/base/hash"
	"slotbench/internal/base/lists"
)

// groups is the number of parts of the sample whose differences give its error.
const groups = 32

// entry is a sampled key in a simulated cache.
type entry struct {
	bytes      uint32 // 0: it is not in the cache
	expires    uint32 // 0: never
	used       uint32 // for LRU and LRM the clock at its last use, for LFU the minute
	at         uint32 // its index in node.all
	volatileAt uint32 // and in node.volatile, if it expires
	next       uint32 // 1 + the next key in its bucket of node.evictable
	ready      uint32 // the tick at which the fill after its miss arrives
	lost       uint32 // the bytes of elements that it has lost to eviction
	node       uint16
	pattern    uint16
	frequency  uint8
	gone       Cause // why it is not in the cache
	group      uint8
	idle       bool // it is from the dump, and the log has not used it yet
}

// node is one server of a simulated cache.
type node struct {
	capacity, used, peak int64
	all, volatile        []uint32
	evictable            table
	pool                 []candidate

	idleBytes int64 // of idle entries that the policy may evict
	settled   bool  // what it holds no longer depends on the time before the log
	sweptTick uint32
	sweptAt   int
	evictions int64 // misses of evicted keys
}

// tally is what a simulation counts during the warm-up, or after it.
type tally struct {
	misses          [causes]int64
	unknown         int64
	fills           int64 // misses after which the application writes
	unordered       int64 // misses of keys from the dump, which the cache has evicted without knowing their last use
	patternMisses   []int64
	writes, refused int64
	lateMisses      int64 // in the second half of the counted events
	groupMisses     [groups]int64
	groupBytes      [groups]float64 // on average
}

// cache simulates servers that evict as Redis does. It can be used for one
// simulation after another.
type cache struct {
	*Sample
	entries []entry
	nodes   []node

	volatileOnly  bool
	refills       bool // Trial.Refills
	by            criterion
	random        uint64
	now           uint32 // in ticks
	clock         uint32 // for LRU
	groupBytes    [groups]int64
	warmUp, tally tally
	sampled       []uint32 // memory for victim
}

// unlimited is the capacity of a cache that never evicts.
const unlimited = math.MaxInt64 / 2

// simulate plays the sample through nodes that have room for these bytes of sampled
// keys each. With one capacity, all keys are on one node.
func (c *cache) simulate(policy Policy, capacities []int64) {
	c.reset(policy, capacities)
	c.tally = tally{patternMisses: make([]int64, len(c.delays))}
	c.preload()
	c.play(0, c.from.event)
	c.warmUp = c.tally
	c.tally = tally{patternMisses: make([]int64, len(c.delays))}
	for i := range c.nodes {
		c.nodes[i].evictions = 0
	}
	const looks = 8 // at the groups' memory
	early := int64(0)
	for half, ends := range [][2]int{{c.from.event, c.middle.event}, {c.middle.event, len(c.events)}} {
		for i := range looks {
			length := ends[1] - ends[0]
			c.play(ends[0]+length*i/looks, ends[0]+length*(i+1)/looks)
			for g, bytes := range c.groupBytes {
				c.tally.groupBytes[g] += float64(bytes) / (2 * looks)
			}
		}
		if half == 0 {
			early = lists.Sum(c.tally.misses[:])
		}
	}
	c.tally.lateMisses = lists.Sum(c.tally.misses[:]) - early
}

func (c *cache) reset(policy Policy, capacities []int64) {
	c.volatileOnly = policy.Volatile()
	c.by = policy.criterion()
	c.random = 0
	c.groupBytes = [groups]int64{}
	if c.entries == nil {
		c.entries = make([]entry, len(c.keys))
	}
	for i := range c.keys {
		k := &c.keys[i]
		c.entries[i] = entry{node: k.node % uint16(len(capacities)), group: uint8(k.hash >> 32 % groups), gone: First, pattern: k.pattern}
		if !c.exists(k) {
			c.entries[i].gone = Absent
		}
	}
	if len(c.nodes) != len(capacities) {
		c.nodes = make([]node, len(capacities))
	}
	for i, old := range c.nodes {
		c.nodes[i] = node{capacity: capacities[i], all: old.all[:0], volatile: old.volatile[:0], pool: old.pool[:0], settled: c.cold}
	}
}

// preload writes the keys of the dump. Those without an expiry come first, because a
// volatile policy would never have evicted them.
func (c *cache) preload() {
	c.now = c.marks[0].tick
	c.clock = 0
	for _, expiring := range []bool{false, true} {
		for _, at := range c.preloaded {
			k := &c.keys[at]
			ttl := c.ttlOf(k.dump.ttl)
			if (ttl != forever) != expiring {
				continue
			}
			e := &c.entries[at]
			c.store(at, c.memory.bytesOf(k, k.dump), ttl.end(c.now))
			if e.bytes > 0 && (expiring || !c.volatileOnly) {
				e.idle = true
				c.nodes[e.node].idleBytes += int64(e.bytes)
			}
		}
	}
	for i := range c.nodes {
		c.nodes[i].settled = c.cold
	}
	for _, at := range c.preloaded {
		if e := &c.entries[at]; e.bytes == 0 {
			e.gone = Evicted
			e.idle = true
		}
	}
}

// play applies the events from one index up to another.
func (c *cache) play(from, to int) {
	for i := from; i < to; i++ {
		ev := &c.events[i]
		if ev.action == dropped {
			continue
		}
		e := &c.entries[ev.key]
		n := &c.nodes[e.node]
		c.now = ev.tick
		c.clock = ev.tick / ticksPerSecond
		if !c.timed {
			c.clock = uint32(i + 1)
		}
		if len(n.volatile) > 0 && c.now-n.sweptTick >= sweepTicks && i-n.sweptAt >= sweepEvents*len(c.nodes) {
			n.sweptTick = c.now
			n.sweptAt = i
			c.sweep(n)
		}
		if e.bytes > 0 && e.expires != 0 && e.expires <= c.now {
			c.drop(ev.key, Expired)
		}
		switch {
		case e.bytes > 0:
			c.applyToPresent(ev, e)
		case ev.action != measure:
			c.applyToMissing(ev, e)
		}
	}
}

func (c *cache) applyToPresent(ev *event, e *entry) {
	if c.refills && ev.action == rewrite {
		return
	}
	if ev.action.reads() && c.now < e.ready {
		c.countMiss(ev, e, int64(ev.times))
	}
	if e.idle && ev.action != measure {
		e.idle = false
		c.nodes[e.node].idleBytes -= int64(e.bytes)
	}
	if c.by.counts(ev.action) {
		c.use(e, ev.times)
	}
	expires := e.expires
	if ev.ttl != keptTTL && ev.action != edit {
		expires = c.ttlOf(ev.ttl).end(c.now)
	}
	switch ev.action {
	case set, rewrite, replace, edit:
		c.store(ev.key, e.sizeAfter(ev), expires)
	case touch:
		if ev.form == collection || ev.form == grown {
			c.put(ev.key, e.sizeAfter(ev), e.expires)
		}
	case expire:
		bytes := e.bytes
		if e.expires != 0 {
			bytes -= c.memory.expiryBytes
		}
		c.put(ev.key, bytes, expires)
		c.evict(&c.nodes[e.node])
	case remove:
		c.drop(ev.key, Deleted)
	}
}

func (c *cache) applyToMissing(ev *event, e *entry) {
	e.ready = 0
	switch ev.action {
	case read, refill:
		c.countFill(ev, e)
	case lookup, peek:
		c.countMiss(ev, e, int64(ev.times))
	}
	e.idle = false
	switch ev.action {
	case read, refill, set, rewrite, add, edit:
		ttl := ev.ttl
		if ttl == keptTTL {
			ttl = forever
		}
		c.store(ev.key, e.sizeAfter(ev), c.ttlOf(ttl).end(c.now))
		if e.bytes > 0 && ev.times > 1 {
			c.use(e, ev.times-1)
		}
	case remove:
		if e.gone != Absent {
			e.gone = Deleted
		}
		e.lost = 0
	}
}

// restartBytes is about the memory of a collection that has just been created.
const restartBytes = 200

// sizeAfter returns the memory of an entry that an event writes. A collection that was
// evicted begins again without its elements, unless the application reloads it.
func (e *entry) sizeAfter(ev *event) uint32 {
	inParts := (ev.action == edit || ev.action == touch) && (ev.form == collection || ev.form == grown)
	if !inParts {
		e.lost = 0
	}
	return max(ev.bytes-min(e.lost, ev.bytes), min(ev.bytes, restartBytes))
}

// countFill counts a miss after which the application writes the key. Until it has, further
// reads miss too. For a miss that was recorded, these are in the log as lookups.
func (c *cache) countFill(ev *event, e *entry) {
	c.tally.fills++
	if !c.nodes[e.node].settled && (e.gone == First || e.idle) && c.mayPredate(ev) {
		c.tally.unknown++
	}
	if ev.action == read && c.timed {
		e.ready = c.now + c.delays[e.pattern]
	}
	c.countMiss(ev, e, 1)
}

func (c *cache) countMiss(ev *event, e *entry, misses int64) {
	n := &c.nodes[e.node]
	if e.bytes == 0 && (e.idle || (e.gone == First && ev.action == read)) {
		c.tally.unordered++
	}
	cause := e.gone
	if cause == Evicted && e.bytes == 0 && e.expires != 0 && e.expires <= c.now {
		cause = Expired // it would be gone by now anyway
	}
	if cause == Evicted {
		n.evictions += misses
	}
	c.tally.misses[cause] += misses
	c.tally.groupMisses[e.group] += misses
	c.tally.patternMisses[e.pattern] += misses
}

// mayPredate reports whether the key of an event may be from before the log. It is not
// if the recording server lacked it, and the log is older than the key can get.
func (c *cache) mayPredate(ev *event) bool {
	ttl := c.ttlOf(ev.ttl)
	return !c.keys[ev.key].newcomer || ttl == forever || uint32(ttl) > c.now-c.marks[0].tick
}

// below returns a random number below n.
func (c *cache) below(n int) int {
	c.random++
	return int(hash.SplitMix(c.random) >> 32 * uint64(n) >> 32)
}

// store writes a key, unless the node is full and has nothing to evict.
func (c *cache) store(at, bytes, expires uint32) {
	e := &c.entries[at]
	n := &c.nodes[e.node]
	c.tally.writes++
	if n.used > n.capacity {
		c.tally.refused++
		if e.bytes == 0 {
			e.gone = Evicted
			e.expires = expires
		}
		return
	}
	if e.bytes == 0 {
		e.at = uint32(len(n.all))
		n.all = append(n.all, at)
		if !c.volatileOnly {
			n.evictable.add(c.entries, at)
		}
		e.expires = 0
		e.used = c.clock
		if c.by == byFrequency {
			e.used = c.now / ticksPerMinute
			e.frequency = firstFrequency
		}
	}
	c.put(at, bytes, expires)
	c.evict(n)
}

// put sets the size and the expiry of an entry that is in its node's list.
func (c *cache) put(at, bytes, expires uint32) {
	e := &c.entries[at]
	n := &c.nodes[e.node]
	if expires != 0 {
		bytes += c.memory.expiryBytes
	}
	switch {
	case expires != 0 && e.expires == 0:
		e.volatileAt = uint32(len(n.volatile))
		n.volatile = append(n.volatile, at)
		if c.volatileOnly {
			n.evictable.add(c.entries, at)
		}
	case expires == 0 && e.expires != 0:
		last := n.volatile[len(n.volatile)-1]
		n.volatile[e.volatileAt] = last
		c.entries[last].volatileAt = e.volatileAt
		n.volatile = n.volatile[:len(n.volatile)-1]
		if c.volatileOnly {
			n.evictable.remove(c.entries, at)
		}
	}
	n.used += int64(bytes) - int64(e.bytes)
	n.peak = max(n.peak, n.used)
	c.groupBytes[e.group] += int64(bytes) - int64(e.bytes)
	e.bytes = bytes
	e.expires = expires
}

// drop removes an entry. It keeps its expiry, for the cause of a later miss.
func (c *cache) drop(at uint32, why Cause) {
	e := &c.entries[at]
	n := &c.nodes[e.node]
	if e.idle {
		n.idleBytes -= int64(e.bytes)
		e.idle = why == Evicted
	}
	if why == Evicted {
		e.lost += e.bytes - min(e.bytes, restartBytes)
	} else {
		e.lost = 0
	}
	expires := e.expires
	c.put(at, 0, 0)
	e.expires = expires
	e.gone = why
	last := n.all[len(n.all)-1]
	n.all[e.at] = last
	c.entries[last].at = e.at
	n.all = n.all[:len(n.all)-1]
	if !c.volatileOnly {
		n.evictable.remove(c.entries, at)
	}
}
