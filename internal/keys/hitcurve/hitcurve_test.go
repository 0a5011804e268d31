package hitcurve

import (
	"container/list"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"slotbench/internal/base/hash"
	"slotbench/internal/keys/accesses"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

const second = int64(1e9)

func get(nanos int64, name string) *accesses.Access {
	return &accesses.Access{Nanos: nanos, Key: []byte(name), NameBytes: len(name), Times: 1, TTLMillis: accesses.KeepTTL}
}

func write(nanos int64, name string, bytes int, ttlMillis int64) *accesses.Access {
	a := get(nanos, name)
	a.Op = accesses.Set
	a.TTLMillis = ttlMillis
	a.Value = accesses.Value{Shape: rdb.Shape{Kind: rdb.String, TextBytes: uint64(bytes), Texts: true}, Text: a.Key}
	return a
}

// found returns a read of a trace that has the sizes.
func found(nanos int64, name string, bytes int) *accesses.Access {
	a := write(nanos, name, bytes, accesses.KeepTTL)
	a.Op = accesses.Read
	a.Outcome = accesses.Found
	return a
}

func skewed(r *rand.Rand, n int) int { return int(float64(n) * math.Pow(r.Float64(), 3)) }

func sizeOf(n int) int { return 50 + int(hash.SplitMix(uint64(n))%500) }

func finish(t *testing.T, r *Recorder, o Options) *Sample {
	t.Helper()
	s, err := r.Finish(o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func run(t *testing.T, s *Sample, policy Policy, sizes ...int64) []Point {
	t.Helper()
	var trials []Trial
	for _, bytes := range sizes {
		trials = append(trials, Trial{Policy: policy, Bytes: bytes})
	}
	points, err := NewSimulator(s).Run(t.Context(), trials...)
	if err != nil {
		t.Fatal(err)
	}
	return s.Arrange(points)
}

func near(t *testing.T, what string, got, want, within float64) {
	t.Helper()
	if !(math.Abs(got-want) <= within) {
		t.Errorf("%s is %.4f, want %.4f ± %g", what, got, want, within)
	}
}

// exactLRU is the brute force: a cache whose application writes each key that it misses.
type exactLRU struct {
	room  int64
	order list.List
	items map[string]*list.Element
	hits  []bool
}

type item struct {
	name         string
	bytes, until int64
}

func newExactLRU(room int64) *exactLRU {
	return &exactLRU{room: room, items: map[string]*list.Element{}}
}

func (c *exactLRU) remove(name string) {
	if e := c.items[name]; e != nil {
		c.room += c.order.Remove(e).(item).bytes
		delete(c.items, name)
	}
}

func (c *exactLRU) read(now int64, name string, valueBytes int, ttl int64) (hit bool) {
	e := c.items[name]
	hit = e != nil && e.Value.(item).until > now
	c.hits = append(c.hits, hit)
	if hit {
		c.order.MoveToFront(e)
		return true
	}
	c.remove(name)
	memory := newMemoryModel(rdb.Info{}, false)
	bytes := memory.bytesOf(&key{nameBytes: uint32(len(name))}, value{bytes: uint32(valueBytes), form: text})
	added := item{name, int64(bytes), math.MaxInt64}
	if ttl > 0 {
		added.until = now + ttl
		added.bytes += int64(memory.expiryBytes)
	}
	c.items[name] = c.order.PushFront(added)
	for c.room -= added.bytes; c.room < 0; {
		c.remove(c.order.Back().Value.(item).name)
	}
	return false
}

func ratioOfLast(hits []bool, n int64) float64 {
	sum := 0.0
	for _, hit := range hits[len(hits)-int(n):] {
		if hit {
			sum++
		}
	}
	return sum / float64(n)
}

// With 64 samples, the LRU of Redis is nearly exact.
func TestCurveIsThatOfExactLRU(t *testing.T) {
	sizes := []int64{100e3, 300e3, 800e3}
	var exact []*exactLRU
	for _, bytes := range sizes {
		exact = append(exact, newExactLRU(bytes))
	}
	r, random := NewRecorder(nil, Limits{}), rand.New(rand.NewPCG(1, 1))
	for i := range int64(20_000) {
		n := skewed(random, 4000)
		r.Add(found(i*second, fmt.Sprint("k:", n), sizeOf(n)))
		for _, c := range exact {
			c.read(0, fmt.Sprint("k:", n), sizeOf(n), 0)
		}
	}
	s := finish(t, r, Options{WarmUp: 0.5, Samples: 64})
	for i, p := range run(t, s, AllKeysLRU, sizes...) {
		near(t, fmt.Sprint("the hit ratio at ", p.Bytes), p.Hits, ratioOfLast(exact[i].hits, s.CountedReads), 0.003)
	}
}

// The log of an application has the writes that followed the misses of one server. They
// must not count at other sizes, and keys from before the log must expire too.
func TestALogPredictsOtherSizes(t *testing.T) {
	testkit.Long(t)
	for _, c := range []struct {
		name            string
		recorded, asked int64
		ttl             int64
	}{
		{"a smaller server", 1e9, 300e3, 0},
		{"a larger server that keeps keys until they expire", 100e3, 1e9, 2000 * second},
		{"the same server, with keys that expire", 1e9, 1e9, 2000 * second},
	} {
		recorded, asked := newExactLRU(c.recorded), newExactLRU(c.asked)
		r, random := NewRecorder(nil, Limits{}), rand.New(rand.NewPCG(2, 2))
		for i := range int64(40_000) {
			n, now := skewed(random, 4000), i*second/2
			name := fmt.Sprint("k:", n)
			asked.read(now, name, sizeOf(n), c.ttl)
			hit := recorded.read(now, name, sizeOf(n), c.ttl)
			if i < 10_000 { // before the log
				continue
			}
			if r.Add(get(now, name)); !hit {
				r.Add(write(now, name, sizeOf(n), c.ttl/1e6))
			}
		}
		s := finish(t, r, Options{WarmUp: 0.5, Samples: 64})
		near(t, c.name, run(t, s, AllKeysLRU, c.asked)[0].Hits, ratioOfLast(asked.hits, s.CountedReads), 0.01)
	}
}

func TestEachNodeEvictsByItself(t *testing.T) {
	owners := slot.Even(slot.DefaultCount, make([]slot.Node, 3))
	r, random := NewRecorder(owners, Limits{}), rand.New(rand.NewPCG(3, 3))
	for i := range int64(20_000) { // all keys are on one node, which has room for half of them
		r.Add(found(i*second, fmt.Sprintf("{tag}%04d", random.IntN(1000)), 1000))
	}
	s := finish(t, r, Options{WarmUp: 0.5})
	half := run(t, s, AllKeysLRU, 0)[0].PeakBytes() / 2
	near(t, "the hit ratio", run(t, s, AllKeysLRU, half)[0].Hits, 0.5, 0.02)
	pooled, _ := NewSimulator(s).Run(t.Context(), Trial{Policy: AllKeysLRU, Bytes: half, Pooled: true})
	near(t, "the hit ratio of one server", pooled[0].Hits, 1, 0.001)
}

// A fifth of the reads go to a key that always hits, a tenth to one that is deleted before
// each, and a twentieth to one that never exists. No sample may depend on having them.
func TestASampleHasTheErrorThatItStates(t *testing.T) {
	testkit.Long(t)
	sizes := []int64{1.5e6, 2.2e6, 3e6, 4.5e6}
	covered, points, errorSum := 0, 0, 0.0
	for seed := range uint64(6) {
		whole, sampled := NewRecorder(nil, Limits{}), NewRecorder(nil, Limits{Events: 20_000})
		random := rand.New(rand.NewPCG(seed, 4))
		for i := range int64(150_000) {
			n, now := skewed(random, 30_000), i*second/10
			all := []*accesses.Access{found(now, fmt.Sprint(seed, ":", n), sizeOf(n))}
			switch x := random.IntN(20); {
			case x < 4:
				all[0] = found(now, fmt.Sprint("hot", seed), 100)
			case x < 6:
				name := fmt.Sprint("deleted", seed)
				all = []*accesses.Access{get(now, name), get(now, name), write(now, name, 100, 0)}
				all[0].Op = accesses.Delete
			case x < 7:
				all[0] = get(now, fmt.Sprint("absent", seed))
				all[0].Outcome = accesses.NotFound
			}
			for _, a := range all {
				whole.Add(a)
				sampled.Add(a)
			}
		}
		s := finish(t, sampled, Options{WarmUp: 0.5})
		if s.Rate > 0.3 || cap(s.events) != 20_000 {
			t.Fatalf("seed %d: the rate is %f, with room for %d events", seed, s.Rate, cap(s.events))
		}
		truth := run(t, finish(t, whole, Options{WarmUp: 0.5}), AllKeysLRU, sizes...)
		for i, p := range run(t, s, AllKeysLRU, sizes...) {
			near(t, "the share of misses after a deletion", p.Misses.Deleted, truth[i].Misses.Deleted, 0.001)
			near(t, "the share of misses of absent keys", p.Misses.Absent, truth[i].Misses.Absent, 0.001)
			t.Logf("seed %d, %d bytes: %.4f ± %.4f, truly %.4f", seed, p.Bytes, p.Hits, p.Error, truth[i].Hits)
			points++
			errorSum += p.Error
			if math.Abs(p.Hits-truth[i].Hits) <= p.Error {
				covered++
			}
		}
	}
	if covered < points*5/6 || errorSum/float64(points) > 0.03 {
		t.Errorf("%d of %d intervals hold the truth, with a mean error of %f", covered, points, errorSum/float64(points))
	}
}

func TestAShortLogGivesBounds(t *testing.T) {
	const fills = 4e6 // more than the first half of the log has
	exact := newExactLRU(fills)
	r, random := NewRecorder(nil, Limits{}), rand.New(rand.NewPCG(5, 5))
	for i := range int64(60_000) {
		n := skewed(random, 20_000)
		exact.read(0, fmt.Sprint("k:", n), sizeOf(n), 0)
		if i >= 52_000 {
			r.Add(found(i*second, fmt.Sprint("k:", n), sizeOf(n)))
		}
	}
	s := finish(t, r, Options{WarmUp: 0.5})
	points := run(t, s, AllKeysLRU, 300e3, fills)
	small, large, truth := points[0], points[1], ratioOfLast(exact.hits, s.CountedReads)
	if !small.Supported() || large.Supported() || truth < large.Hits+0.05 || truth > large.Hits+large.Unknown {
		t.Errorf("unknown are %f and %f; the larger has %f hits, truly %f", small.Unknown, large.Unknown, large.Hits, truth)
	}
}

func TestLFUSurvivesAScan(t *testing.T) {
	r, random := NewRecorder(nil, Limits{}), rand.New(rand.NewPCG(6, 6))
	for i := range int64(10_000) {
		r.Add(found(i*second/100, fmt.Sprint("hot:", random.IntN(300)), 100))
		r.Add(found(i*second/100, fmt.Sprint("scan:", i), 100))
	}
	s := finish(t, r, Options{WarmUp: 0.5})
	if lru, lfu := run(t, s, AllKeysLRU, 110e3)[0], run(t, s, AllKeysLFU, 110e3)[0]; lru.Hits > 0.4 || lfu.Hits < 0.47 {
		t.Errorf("LRU has %f hits and LFU %f, of 0.5 that are possible", lru.Hits, lfu.Hits)
	}
}

// onlyRead records reads of 1,000 keys that the log never writes.
func onlyRead() *Recorder {
	r, random := NewRecorder(nil, Limits{}), rand.New(rand.NewPCG(7, 7))
	for i := range int64(20_000) {
		r.Add(get(i*second/10, fmt.Sprint("k:", random.IntN(1000))))
	}
	return r
}

func TestSizesAreNotInvented(t *testing.T) {
	if _, err := onlyRead().Finish(Options{WarmUp: 0.5}); !errors.Is(err, ErrUnsized) {
		t.Errorf("without any size: %v", err)
	}
	r := onlyRead()
	for i := range 50 {
		r.Add(write(0, fmt.Sprint("other:", i), 10, 0))
	}
	if _, err := r.Finish(Options{WarmUp: 0.5}); !errors.Is(err, ErrUnsized) {
		t.Errorf("with the sizes of other keys: %v", err)
	}
	s := finish(t, onlyRead(), Options{WarmUp: 0.5, Server: Server{ValueBytes: 10_000}})
	near(t, "the memory in MB", float64(run(t, s, AllKeysLRU, 0)[0].PeakBytes())/1e6, 10.3, 0.1)
}

func TestADumpTellsWhatExistsAndWhatCannotBeEvicted(t *testing.T) {
	r := onlyRead()
	r.UseDump()
	for i := range 800 {
		r.AddDumped(&keyset.Key{Text: fmt.Append(nil, "k:", i), Bytes: 10_000, HasTTL: true, TTL: keyset.TTLDay, LeftMillis: 1e7})
		r.AddDumped(&keyset.Key{Text: fmt.Append(nil, "unused:", i), Bytes: 10_000, HasTTL: true})
	}
	s := finish(t, r, Options{WarmUp: 0.5})
	all, volatile := run(t, s, AllKeysLRU, 12e6)[0], run(t, s, VolatileLRU, 7e6, 12e6)
	near(t, "the share of misses of absent keys", all.Misses.Absent, 0.2, 0.015)
	near(t, "the hit ratio of allkeys-lru", all.Hits, 0.8, 0.015)
	near(t, "the hit ratio of volatile-lru", volatile[1].Hits, 0.4, 0.02)
	if volatile[0].Hits != 0 || volatile[0].Refused != 1 || volatile[1].Refused != 0 {
		t.Errorf("volatile-lru below and above the keys without expiry: %+v", volatile)
	}
}

func TestWhatAKeyHasLeftIsNotItsLifetime(t *testing.T) {
	r := onlyRead() // for 2,000 s, in which no key with a lifetime of 1,000 s expires more than twice
	r.UseDump()
	for i := range 1000 {
		r.AddDumped(&keyset.Key{Text: fmt.Append(nil, "k:", i), Bytes: 100, HasTTL: true, TTL: keyset.TTLHour, LeftMillis: 1000 * int64(i)})
	}
	near(t, "the share of misses after an expiry", run(t, finish(t, r, Options{WarmUp: 0.5}), AllKeysLRU, 0)[0].Misses.Expired, 0.09, 0.012)
}

func TestFamilies(t *testing.T) {
	seen := map[uint32]string{}
	for _, names := range [][]string{
		{"v2:17", "v2:a4f9", "v2:bob"}, {"v2:n:17", "v2:n:9"}, {"user:1:cart", "user:22:cart"}, {"user:1:feed"}, {"17", "abc"},
	} {
		family := familyOf([]byte(names[0]))
		if other := seen[family]; other != "" {
			t.Errorf("%s is in the family of %s", names[0], other)
		}
		seen[family] = names[0]
		for _, name := range names {
			if familyOf([]byte(name)) != family {
				t.Errorf("%s is not in the family of %s", name, names[0])
			}
		}
	}
}

// FuzzRecorder plays arbitrary accesses through tiny limits, which must keep the books.
func FuzzRecorder(f *testing.F) {
	random := rand.New(rand.NewPCG(8, 8))
	for range 20 {
		script := make([]byte, 600)
		for i := range script {
			script[i] = byte(random.Uint32())
		}
		f.Add(script)
	}
	f.Fuzz(func(t *testing.T, script []byte) {
		if len(script) < 3 {
			return
		}
		r := NewRecorder(nil, Limits{Events: 1500 + 20*int(script[0]), Keys: 500})
		for i := range 4000 {
			at := 3 * i % (len(script) - 2)
			a := write(int64(i)*int64(script[1])*1e7, fmt.Sprint(int(script[at])*(1+i%7)), int(script[at+1]), int64(script[at+2]%4)*3000)
			if a.Op = accesses.Op(script[at+1] % 9); i%2 == 0 || a.Op <= accesses.Peek {
				a = get(a.Nanos, string(a.Key))
			}
			r.Add(a)
		}
		s := finish(t, r, Options{Server: Server{ValueBytes: 10}})
		for _, name := range Policies() {
			c := cache{Sample: s}
			c.simulate(Policy(name), []int64{5000})
			n, bytes := &c.nodes[0], int64(0)
			for _, at := range n.all {
				bytes += int64(c.entries[at].bytes)
			}
			if bytes != n.used || bytes > n.capacity && !c.volatileOnly || n.evictable.keys > len(n.all) {
				t.Fatalf("%s: %d keys have %d bytes, and the node counts %d", name, len(n.all), bytes, n.used)
			}
		}
	})
}
