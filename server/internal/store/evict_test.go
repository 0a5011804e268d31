package store

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/slot"
)

// cache is an Arena in which a test evicts keys.
type cache struct {
	*testing.T
	*Arena
	*Evictor
	random *rand.Rand
	stays  map[string]bool // keys that must not be evicted
	now    int64
}

func newCache(t *testing.T) *cache {
	c := &cache{T: t, Arena: NewArena(slot.DefaultCount, 2), random: rand.New(rand.NewPCG(1, 2)), stays: map[string]bool{}, now: 1_000_000_000}
	c.Evictor = NewEvictor(c.Arena, c.random.Uint64, func(_ slot.Slot, key []byte) bool { return !c.stays[string(key)] })
	return c
}

func (c *cache) set(key string, expireAtMillis int64) {
	with(c.Arena, key, c.now, func(t Table) {
		t.Set([]byte(key), Entry{Type: String, Value: []byte("value"), ExpireAtMillis: expireAtMillis})
	})
}

func (c *cache) get(key string) (found bool) {
	with(c.Arena, key, c.now, func(t Table) { _, found = t.Get([]byte(key)) })
	return found
}

func (c *cache) has(key string) (found bool) {
	with(c.Arena, key, c.now, func(t Table) { _, found = t.Peek([]byte(key)) })
	return found
}

// evict deletes n keys under the given policy. It returns false if it finds too
// few.
func (c *cache) evict(e Eviction, n int) (found bool) {
	return c.Evict(e, c.now, func() bool { n--; return n >= 0 })
}

// name returns the name of key i. If tagged is true, all names are in two
// slots; otherwise, they are in many.
func name(i int, tagged bool) string {
	if tagged {
		return fmt.Sprintf("{%d}%d", i%2, i)
	}
	return fmt.Sprintf("key:%d", i)
}

// TestEvictedKeysAreTheWorst gives the keys different ranks by each criterion,
// and evicts a quarter of them. Most of the evicted keys must have low ranks.
// With five samples, Redis evicts hardly any key from the better half.
func TestEvictedKeysAreTheWorst(t *testing.T) {
	const keys = 8000
	for _, tagged := range []bool{false, true} {
		for _, test := range []struct {
			policy  Eviction
			prepare func(c *cache, i int) // gives key i a higher rank than all keys before it
		}{
			{Eviction{By: ByUse, Samples: 5}, func(c *cache, i int) { c.now += 1000; c.set(name(i, tagged), 0) }},
			{Eviction{By: ByUse, Samples: 5, Volatile: true}, func(c *cache, i int) { c.now += 1000; c.set(name(i, tagged), 1<<50) }},
			{Eviction{By: ByExpiry, Samples: 5, Volatile: true}, func(c *cache, i int) { c.set(name(i, tagged), 1<<40+int64(i)) }},
			{Eviction{By: ByFrequency, Samples: 5}, func(c *cache, i int) {
				c.set(name(i, tagged), 0)
				with(c.Arena, name(i, tagged), c.now, func(t Table) { t.SetFrequency([]byte(name(i, tagged)), i*MaxFrequency/keys) })
			}},
		} {
			c := newCache(t)
			if test.policy.By == ByFrequency {
				c.Arena.SetFrequency(&Frequency{LogFactor: 10, DecayMinutes: 1})
			}
			for _, i := range c.random.Perm(keys) {
				c.set(name(i, tagged), 0) // create the keys in random order
			}
			for i := range keys {
				test.prepare(c, i)
			}
			if !c.evict(test.policy, keys/4) || c.Evicted() != keys/4 {
				t.Fatalf("%+v: %d keys were evicted, want %d", test.policy, c.Evicted(), keys/4)
			}
			good, worst := 0, 0
			for i := range keys {
				if c.has(name(i, tagged)) {
					continue
				}
				if i >= keys/2 {
					good++
				} else if i < keys/4 {
					worst++
				}
			}
			if good > keys/4/20 || worst < keys/4*2/3 {
				t.Errorf("%+v, tagged %v: of %d evicted keys, %d came from the worst quarter and %d from the better half; want mostly the worst quarter", test.policy, tagged, keys/4, worst, good)
			}
			c.check(t)
		}
	}
}

// TestEvictedAtRandom evicts half of the keys at random. Old and new keys must
// be equally likely to be evicted.
func TestEvictedAtRandom(t *testing.T) {
	c := newCache(t)
	const keys = 20_000
	for i := range keys {
		c.now += 1000
		c.set(name(i, false), 0)
	}
	c.evict(Eviction{By: AtRandom, Samples: 5}, keys/2)
	early := 0
	for i := range keys / 2 {
		if !c.has(name(i, false)) {
			early++
		}
	}
	if share := float64(early) / (keys / 2); share < 0.47 || share > 0.53 { // the bounds are six standard deviations
		t.Errorf("%.3f of the evicted keys are from the older half, want about 0.5", share)
	}
}

// TestFewKeysExpire sets an expiry on just one of the many keys in a slot.
// Eviction must find this key, and delete no other one.
func TestFewKeysExpire(t *testing.T) {
	c := newCache(t)
	const keys = 30_000
	for i := range keys {
		c.set(fmt.Sprintf("{a}%d", i), 0)
	}
	e := Eviction{Volatile: true, Samples: 5}
	if c.evict(e, 1) {
		t.Error("a key was evicted although no key has an expiry")
	}
	c.set("{a}777", 1<<50)
	if !c.evict(e, 1) || c.has("{a}777") || c.Evicted() != 1 {
		t.Errorf("%d keys were evicted, want the one that expires", c.Evicted())
	}
}

// TestUsedCandidateStays accesses the best candidates before the next eviction.
// They must not be deleted.
func TestUsedCandidateStays(t *testing.T) {
	c := newCache(t)
	for i := range 100 {
		c.now += 1000
		c.set(name(i, true), 0)
	}
	e := Eviction{Samples: 50}
	c.evict(e, 1)
	c.now += 1000
	var used []string
	for i := range c.n {
		used = append(used, string(c.pool[i].key))
		c.get(used[i])
	}
	if len(used) < poolSize-1 {
		t.Fatalf("there are only %d candidates", len(used))
	}
	c.evict(e, 20)
	for _, key := range used {
		if !c.has(key) {
			t.Errorf("%s was evicted, although it had just been used", key)
		}
	}
}

// TestKeysThatMustStay checks that three kinds of keys are not evicted: those
// that mayDelete refuses, those in a locked slot, and all keys while the store
// retains expired ones.
func TestKeysThatMustStay(t *testing.T) {
	c := newCache(t)
	for i := range 100 {
		c.set(name(i, false), 0)
		c.stays[name(i, false)] = i%2 == 0
	}
	e := Eviction{Samples: 5}
	if c.evict(e, 1000) || c.Evicted() != 50 {
		t.Errorf("%d keys were evicted, want 50", c.Evicted())
	}
	clear(c.stays)
	held := c.Count().Of([]byte(name(0, false)))
	c.Lock(held, c.now)
	if found := c.evict(e, 1000); !found || c.Evicted() != 99 {
		t.Errorf("%d keys were evicted, and more were found: %v; want 99, and the key of the locked slot", c.Evicted(), found)
	}
	c.Unlock(held)
	if !c.has(name(0, false)) {
		t.Error("a key of a locked slot was evicted")
	}
	c.Retain(true)
	if c.evict(e, 1) {
		t.Error("a key was evicted although Retain is on")
	}
}

// TestEvictionUnderLoad evicts keys while other goroutines use the store, and
// while the policy changes.
func TestEvictionUnderLoad(t *testing.T) {
	c := newCache(t)
	const steps, keep = 20_000, 1 << 20
	var working sync.WaitGroup
	var evicted atomic.Int64
	for worker := range 3 {
		working.Go(func() {
			random := rand.New(rand.NewPCG(uint64(worker), 1))
			evictor := NewEvictor(c.Arena, random.Uint64, func(slot.Slot, []byte) bool { return true })
			defer func() { evicted.Add(evictor.Evicted()) }()
			for i := range steps {
				key := fmt.Sprint("key", random.IntN(steps))
				with(c.Arena, key, c.now+int64(i), func(t Table) {
					switch _, found := t.Get([]byte(key)); {
					case !found:
						t.Set([]byte(key), Entry{Type: String, Value: make([]byte, random.IntN(500)), ExpireAtMillis: int64(i%2) << 50})
					case i%10 == 0:
						t.Delete([]byte(key))
					}
				})
				if i%10 == 0 {
					e := Eviction{By: Criterion(i / 1000 % 4), Volatile: i/5000%2 > 0, Samples: 5}
					evictor.Evict(e, c.now+int64(i), func() bool { return c.Held() > keep })
				}
			}
		})
	}
	for i := range 20 {
		c.SetFrequency(&Frequency{LogFactor: i})
		c.SetFrequency(nil)
	}
	working.Wait()
	if evicted.Load() == 0 {
		t.Error("no key was evicted")
	}
	c.check(t)
}

// TestCountersOfUses checks the counters of LFU policies. It uses a LogFactor
// of 0, with which every use increases the counter.
func TestCountersOfUses(t *testing.T) {
	c := newCache(t)
	c.now = 1e6 * 60_000
	c.Arena.SetFrequency(&Frequency{DecayMinutes: 2})
	frequency := func(want int, why string) {
		t.Helper()
		with(c.Arena, "k", c.now, func(t Table) {
			if got, _ := t.Frequency([]byte("k")); got != want {
				c.Errorf("%s: counter = %d, want %d", why, got, want)
			}
		})
	}
	c.set("k", 0)
	frequency(firstFrequency, "a new key")
	for range 20 {
		c.get("k")
	}
	frequency(25, "after 20 uses")
	c.now += 6*60_000 - 1
	frequency(23, "after almost six minutes")
	c.now += 10 * 60_000
	c.get("k")
	frequency(25-7+1, "after a use, 16 minutes later")
	c.now += 1000 * 60_000
	frequency(0, "long afterwards")
	for range 300 {
		c.get("k")
	}
	frequency(MaxFrequency, "after 300 more uses")
	c.Arena.SetFrequency(&Frequency{LogFactor: 1 << 30})
	c.set("k2", 0)
	frequency(MaxFrequency, "without decay")
}

// BenchmarkEvict adds keys, and evicts one key for each key added.
func BenchmarkEvict(b *testing.B) {
	a := NewArena(slot.DefaultCount, 1)
	v := NewEvictor(a, rand.Uint64, func(slot.Slot, []byte) bool { return true })
	value := make([]byte, 200)
	const keys = 1_000_000
	add := func(i int) {
		key := fmt.Appendf(nil, "key:%d", i)
		s := a.Count().Of(key)
		a.Lock(s, int64(i)).Set(key, Entry{Type: String, Value: value})
		a.Unlock(s)
	}
	for i := range keys {
		add(i)
	}
	for i := keys; b.Loop(); i++ {
		add(i)
		n := 1
		v.Evict(Eviction{Samples: 5}, int64(i), func() bool { n--; return n >= 0 })
	}
}

// TestEvictionBesideAnArrivingSlot has nearly all keys in a locked slot whose keys must
// stay, as during an import. The few other keys must be found, and then no more.
func TestEvictionBesideAnArrivingSlot(t *testing.T) {
	c := newCache(t)
	const arrived, own = 20_000, 5
	for i := range arrived {
		c.set(fmt.Sprint("{arriving}", i), 0)
	}
	for i := range own {
		c.set(name(i, false), 0)
	}
	arriving := slot.Of([]byte("arriving"))
	c.Evictor = NewEvictor(c.Arena, c.random.Uint64, func(s slot.Slot, _ []byte) bool { return s != arriving })
	c.Lock(arriving, c.now)
	defer c.Unlock(arriving)
	if found := c.evict(Eviction{By: ByUse, Samples: 5}, own+1); found || c.Evicted() != own {
		t.Errorf("evicted %d keys, and more are to be found: %t; want %d and no more", c.Evicted(), found, own)
	}
}
