package hitcurve

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"slotbench/internal/base/unpack"
	"slotbench/internal/keys/accesses"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/testkit"
)

// monitorLog writes commands as MONITOR shows them.
type monitorLog struct {
	strings.Builder
	millis     int64
	db, client int
}

func (l *monitorLog) send(format string, args ...any) {
	words := strings.ReplaceAll(fmt.Sprintf(format, args...), " ", `" "`)
	fmt.Fprintf(l, "%d.%03d000 [%d 127.0.0.1:%d] \"%s\"\n", 1_700_000_000+l.millis/1000, l.millis%1000, l.db, l.client, words)
}

func (l *monitorLog) record(t *testing.T, limits Limits) *Recorder {
	t.Helper()
	r := NewRecorder(nil, limits)
	if _, err := accesses.ReadAll(t.Context(), []string{"-"}, unpack.Options{Stdin: strings.NewReader(l.String())}, r.Add); err != nil {
		t.Fatal(err)
	}
	return r
}

// addReads adds enough reads for a hit ratio, of a key that takes next to no memory.
func (l *monitorLog) addReads() {
	l.send("SET other 1")
	for range MinReads {
		l.send("GET other")
	}
}

var small = Limits{Events: 50_000, Keys: 10_000}

func TestDatabasesHaveDifferentKeys(t *testing.T) {
	seen := map[uint64]bool{}
	for db := range 16 {
		for n := range 1000 {
			seen[hashOf(fmt.Append(nil, "article:", n), db)] = true
		}
	}
	if len(seen) != 16_000 {
		t.Errorf("16,000 keys have %d hashes", len(seen))
	}
}

// The reads that a library adds after a miss are in the log only where the recorded server
// has missed. Both ratios must be right for a smaller and a larger server.
func TestFollowUpsAreNoRequests(t *testing.T) {
	testkit.Long(t)
	for _, c := range []struct {
		name, afterMiss string
		misses, hits    float64 // that keyspace_misses and keyspace_hits count for one miss
	}{
		{"a second look", "GET K;SETEX K 9000 V", 2, 0},
		{"a lock", "SET lock:K 1 NX;GET K;SETEX K 9000 V;GET lock:K;DEL lock:K", 2, 1},
		{"a read-back", "SET K V NX;GET K", 1, 1},
	} {
		const requests, valueBytes = 8000, 40
		sizes := []int64{20e3, 80e3}
		recorded, asked := newExactLRU(40e3), []*exactLRU{newExactLRU(sizes[0]), newExactLRU(sizes[1])}
		log, random := &monitorLog{}, rand.New(rand.NewPCG(9, 9))
		ttl := int64(strings.Count(c.afterMiss, "9000")) * 9000 * second
		for i := range requests {
			log.millis += 500
			name := fmt.Sprint("k:", random.IntN(800))
			asked[0].read(0, name, valueBytes, ttl)
			asked[1].read(0, name, valueBytes, ttl)
			if log.send("GET %s", name); recorded.read(0, name, valueBytes, ttl) {
				continue
			}
			value := fmt.Sprintf("v%039d", i) // with a time stamp
			for command := range strings.SplitSeq(c.afterMiss, ";") {
				log.send("%s", strings.NewReplacer("K", name, "V", value).Replace(command))
			}
		}
		s := finish(t, log.record(t, small), Options{WarmUp: 0.5, Samples: 64})
		near(t, c.name+": the counted requests", float64(s.CountedReads), requests/2, 100)
		for i, p := range run(t, s, AllKeysLRU, sizes...) {
			want := ratioOfLast(asked[i].hits, s.CountedReads)
			hits, misses := want+c.hits*(1-want), c.misses*(1-want)
			near(t, fmt.Sprint(c.name, ": the application's ratio at ", p.Bytes), p.Hits, want, 0.015)
			near(t, fmt.Sprint(c.name, ": keyspace_hits at ", p.Bytes), p.KeyspaceHits, hits/(hits+misses), 0.015)
		}
	}
}

// Two clients send pipelines, in which a lookup has several commands.
func TestCompanionsAreNoRequests(t *testing.T) {
	for _, c := range []struct {
		always, afterHit string
		hits, misses     float64 // that INFO counts for one hit, and for one miss
	}{
		{"EXISTS K", "GET K", 2, 1},
		{"GET K;PTTL K", "", 2, 2},
		{"TYPE K;GET K;STRLEN K", "", 3, 3},
	} {
		const pipelines, depth, valueBytes, ttl = 800, 5, 40, 9000 * second
		recorded, asked := newExactLRU(40e3), newExactLRU(20e3)
		log, random := &monitorLog{}, rand.New(rand.NewPCG(12, 12))
		for i := range pipelines {
			log.millis += 2000
			log.client = i % 2
			var later []string
			for _, n := range random.Perm(400)[:depth] {
				name := fmt.Sprint("k:", n)
				for command := range strings.SplitSeq(c.always, ";") {
					log.send("%s", strings.ReplaceAll(command, "K", name))
				}
				if asked.read(0, name, valueBytes, ttl); !recorded.read(0, name, valueBytes, ttl) {
					later = append(later, fmt.Sprintf("SETEX %s 9000 v%039d", name, 0))
				} else if c.afterHit != "" {
					later = append(later, strings.ReplaceAll(c.afterHit, "K", name))
				}
			}
			for _, command := range later {
				log.send("%s", command)
			}
		}
		s := finish(t, log.record(t, small), Options{WarmUp: 0.5, Samples: 64})
		p, want := run(t, s, AllKeysLRU, 20e3)[0], ratioOfLast(asked.hits, s.CountedReads)
		near(t, c.always+": the counted requests", float64(s.CountedReads), pipelines*depth/2, 100)
		near(t, c.always+": the application's ratio", p.Hits, want, 0.025)
		near(t, c.always+": keyspace_hits", p.KeyspaceHits, c.hits*want/(c.hits*want+c.misses*(1-want)), 0.025)
	}
}

// scannedCache returns the sample of an application that reads 100 keys in turn. Before the last
// 5 rounds, another client sends commands for 200 other keys of the dump, and for the 100.
func scannedCache(t *testing.T, commands string) *Sample {
	const used, all, rounds = 100, 300, 20
	log := &monitorLog{}
	for round := range rounds {
		if log.client = 2; round == rounds-5 && commands != "" {
			for n := range all {
				log.millis += 1000
				for command := range strings.SplitSeq(commands, ";") {
					log.send("%s", strings.ReplaceAll(command, " K", fmt.Sprintf(" k:%03d", n)))
				}
			}
		}
		log.client = 1
		for n := range used {
			log.millis += 1000
			log.send("GET k:%03d", n)
		}
	}
	r := log.record(t, small)
	r.UseDump()
	for n := range all {
		r.AddDumped(&keyset.Key{Text: fmt.Appendf(nil, "k:%03d", n), Bytes: 10_000})
	}
	return finish(t, r, Options{WarmUp: 0.4, Samples: 64, Dumped: DumpedBefore})
}

func TestAScannerIsNoRequestAndRefillsNothing(t *testing.T) {
	const roomForHalf = 1.5e6
	for commands, want := range map[string]int64{
		"SCAN 0;TYPE K;MEMORY USAGE K":        300,
		"SCAN 0;TYPE K;STRLEN K":              600,
		"MEMORY USAGE K;OBJECT FREQ K;PTTL K": 600,
	} {
		s := scannedCache(t, commands)
		if p := run(t, s, AllKeysLRU, roomForHalf)[0]; p.Hits != 1 || s.Reads != 2000 || s.ScannerReads != want || s.Idle != 200 {
			t.Errorf("%s: %.3f hits, %+v", commands, p.Hits, s.Facts)
		}
	}
	// The application's own TYPE is a request, which misses the evicted keys and leaves them so.
	s := scannedCache(t, "TYPE K")
	near(t, "the misses with TYPE", (1-run(t, s, AllKeysLRU, roomForHalf)[0].Hits)*float64(s.CountedReads), 150, 3)
}

// Of two keys, the one that was used last survives when a third is written.
func TestWhatCountsAsAUse(t *testing.T) {
	for _, c := range []struct {
		commands string
		lru, lrm bool
	}{
		{"GET a", true, false},
		{"SET a V", true, true},
		{"EXPIRE a 9000", true, true},
		{"SET a V NX", true, false},
		{"TYPE a", false, false},
		{"SCAN 0;TYPE a;MEMORY USAGE a;PTTL a", false, false},
		{"SCAN 0;TYPE a;STRLEN a", true, false},
		{"CLIENT NO-TOUCH ON;SCAN 0;TYPE a;STRLEN a", false, false},
	} {
		log := &monitorLog{}
		for range MinReads {
			log.send("GET other")
		}
		for command := range strings.SplitSeq("SET a V;SET b V;"+c.commands+";SET c V;GET a", ";") {
			log.millis += 2000
			log.send("%s", strings.Replace(command, " V", " "+strings.Repeat("v", 10_000), 1))
		}
		r := log.record(t, small)
		r.UseDump()
		s := finish(t, r, Options{Samples: 64})
		for policy, want := range map[Policy]bool{AllKeysLRU: c.lru, AllKeysLRM: c.lrm} {
			if survives := run(t, s, policy, 25e3)[0].Misses.Evicted == 0; survives != want {
				t.Errorf("%s with %s: the key survives: %t", c.commands, policy, survives)
			}
		}
	}
}

func TestAScannerBetweenAMissAndItsFill(t *testing.T) {
	log := &monitorLog{}
	for n := range 3000 {
		for i, command := range []string{"GET k:%d", "MEMORY USAGE k:%d", "TYPE k:%d", "STRLEN k:%d", "SET k:%d v"} {
			log.client = min(i%4, 1)
			log.send(command, n)
		}
	}
	s := finish(t, log.record(t, Limits{Events: 5000, Keys: 10_000}), Options{})
	counts := map[action]int{}
	for _, e := range s.events {
		counts[e.action]++
	}
	if want := map[action]int{refill: len(s.keys), measure: len(s.keys)}; !s.sampling() || !maps.Equal(counts, want) {
		t.Errorf("the events of a sample of %.2f are %v, want %v", s.Rate, counts, want)
	}
}

func TestAKeyThatOnlyAScannerPollsKeepsItsSize(t *testing.T) {
	log := &monitorLog{}
	log.addReads()
	log.client = 1
	log.send("SCAN 0")
	for range 2000 {
		log.send("LLEN queue")
	}
	r := log.record(t, Limits{Events: 2000, Keys: 100})
	r.UseDump()
	r.AddDumped(&keyset.Key{Text: []byte("queue"), Bytes: 1e6})
	near(t, "the memory", float64(run(t, finish(t, r, Options{}), AllKeysLRU, 0)[0].PeakBytes()), 1e6, 1000)
}

func TestIndependentReadsAreNoCompanions(t *testing.T) {
	log, random := &monitorLog{}, rand.New(rand.NewPCG(13, 13))
	log.addReads()
	for range 5000 {
		log.millis++
		log.send("%s k:%d", []string{"GET", "EXISTS"}[random.IntN(2)], random.IntN(1000))
	}
	if s := finish(t, log.record(t, small), Options{Server: Server{ValueBytes: 10}}); s.FollowUps != 0 {
		t.Errorf("%d follow-ups", s.FollowUps)
	}
}

func TestFieldsThatAreFilledOneByOne(t *testing.T) {
	for _, c := range []struct {
		read, write string
		oneIn       int // of the reads is followed by the write
		want        bool
	}{
		{"HGET K F", "HSET K F v", 5, true},
		{"HMGET K F other", "HSET K F v", 5, true},
		{"HGET K F", "HSET K F v", 1, false},
		{"HGET K F", "HSET K f0 v f1 v f2 v f3 v", 5, false},
		{"HGET K F", "HSET K seen v", 5, false},
		{"HGET K data", "HSET K data v", 5, false},
	} {
		log, random := &monitorLog{}, rand.New(rand.NewPCG(14, 14))
		for i := range 2 * MinReads {
			log.millis += 100
			names := strings.NewReplacer("K", fmt.Sprint("k:", random.IntN(200)), "F", fmt.Sprint("f", random.IntN(4)))
			if log.send("%s", names.Replace(c.read)); i%c.oneIn == 0 {
				log.send("%s", names.Replace(c.write))
			}
		}
		if s := finish(t, log.record(t, small), Options{Server: Server{ValueBytes: 10}}); (s.FieldCache != nil) != c.want {
			t.Errorf("%+v: %+v", c, s.FieldCache)
		}
	}
}

// Three clients ask for each key within the 300 ms that its value takes to compute.
func TestReadsBeforeAFillMiss(t *testing.T) {
	log, random, stored := &monitorLog{}, rand.New(rand.NewPCG(10, 10)), map[int]bool{}
	for range 2000 {
		n := random.IntN(400)
		log.millis += 2000
		for log.client = range 3 {
			log.send("GET k:%03d", n)
			log.millis += 100
		}
		if log.client = 0; !stored[n] {
			log.send("SET k:%03d %0500d", n, 0)
			stored[n] = true
		}
	}
	s := finish(t, log.record(t, small), Options{WarmUp: 0.5})
	half := run(t, s, AllKeysLRU, 0)[0].PeakBytes() / 2
	near(t, "the hit ratio with room for half of the keys", run(t, s, AllKeysLRU, half)[0].Hits, 0.5, 0.04)
	cold := finish(t, log.record(t, small), Options{})
	near(t, "the hit ratio from a cold start", run(t, cold, AllKeysLRU, 0)[0].Hits, 1-float64(len(stored))/2000, 0.002)
}

// One client reads and writes few keys quickly, always with the same value. That looks like
// evictions, second looks and slow fills, and is none of them.
func TestChanceIsNoHabit(t *testing.T) {
	log, random := &monitorLog{}, rand.New(rand.NewPCG(11, 11))
	for range 10_000 {
		if log.millis++; random.IntN(5) == 0 {
			log.send("SET k:%d same", random.IntN(300))
		} else {
			log.send("GET k:%d", random.IntN(300))
		}
	}
	s := finish(t, log.record(t, small), Options{WarmUp: 0.5})
	if s.FollowUps != 0 || s.Recorded.Full || s.delays[1] != 0 {
		t.Errorf("%d follow-ups, %+v, and a delay of %d", s.FollowUps, s.Recorded, s.delays[1])
	}
}

func TestCollectionsGrowAndShrink(t *testing.T) {
	const writes, memberBytes = 3000, 100
	for _, c := range []struct {
		commands string // M is a member of memberBytes, which is new each time; R is one of 300
		kind     rdb.Kind
		elements uint64
	}{
		{"SADD c M", rdb.Set, writes},
		{"SADD c R", rdb.Set, 300},
		{"SADD c M;SADD c R;SREM c M", rdb.Set, 300},
		{"ZADD c NX 1 M", rdb.SortedSet, writes},
		{"ZADD c 1 M;ZREMRANGEBYRANK c 0 -501", rdb.SortedSet, 500},
		{"HSET c R 1", rdb.Hash, 300},
		{"RPUSH c M M;LPOP c", rdb.List, writes},
		{"LPUSH c M;LTRIM c 0 499", rdb.List, 500},
		{"XADD c maxlen ~ 500 * field M", rdb.Stream, 500},
		{"APPEND c M", rdb.String, writes},
	} {
		log := &monitorLog{}
		for i := range writes {
			members := strings.NewReplacer(" M", fmt.Sprintf(" m%099d", i), " R", fmt.Sprintf(" r%099d", i%300))
			for command := range strings.SplitSeq(c.commands, ";") {
				log.send("%s", members.Replace(command))
			}
		}
		log.addReads()
		s := finish(t, log.record(t, small), Options{})
		shape := rdb.Shape{Kind: c.kind, Elements: c.elements, TextBytes: c.elements * memberBytes, Large: true, Texts: true}
		want := float64(s.shapes.Collection(1, shape))
		near(t, c.commands, float64(run(t, s, AllKeysLRU, 0)[0].Replay.UsedBytes)/want, 1, 0.1)
	}
}

func TestCollectionsHaveTheServersLayout(t *testing.T) {
	log := &monitorLog{}
	for i := range 500 {
		log.send("SADD tag m%016d", i)
	}
	log.addReads()
	valkey := rdb.Info{Product: rdb.Valkey, Server: "9.0"}
	s := finish(t, log.record(t, small), Options{Server: Server{Info: valkey}})
	want := rdb.NewEstimator(valkey, false).Collection(3, rdb.Shape{Kind: rdb.Set, Elements: 500, TextBytes: 500 * 17, Texts: true})
	near(t, "the memory, relative to Valkey's", float64(run(t, s, AllKeysLRU, 0)[0].Replay.UsedBytes)/float64(want), 1, 0.05)
}

func TestWhatIsAddedToTheCollectionsOfADump(t *testing.T) {
	const dumpedBytes = 100_000
	for _, c := range []struct {
		name, command string
		dumped        Dumped
		want          float64 // times the dump
	}{
		{"new members", "RPUSH c:%d %097d", DumpedBefore, 2},
		{"members that the dump has already", "RPUSH c:%d %097d", DumpedAfter, 1},
		{"the fields of a record", "HSET c:%d seen %097d", DumpedBefore, 1},
	} {
		log := &monitorLog{}
		for i := range 2000 {
			log.send(c.command, i%2, i)
		}
		log.addReads()
		r := log.record(t, small)
		r.UseDump()
		for i := range 2 {
			r.AddDumped(&keyset.Key{Text: fmt.Append(nil, "c:", i), Bytes: dumpedBytes})
		}
		s := finish(t, r, Options{Dumped: c.dumped})
		near(t, c.name, float64(run(t, s, AllKeysLRU, 0)[0].PeakBytes())/(2*dumpedBytes), c.want, 0.1)
	}
}

func TestAnEmptyQueueDoesNotExist(t *testing.T) {
	log := &monitorLog{}
	for i := range MinReads {
		for _, command := range []string{"LPUSH wait job", "LLEN wait", "RPOPLPUSH wait active", "LREM active -1 job", "LLEN wait", "LLEN active"} {
			log.millis = int64(i)
			log.send("%s", command)
		}
	}
	r := log.record(t, small)
	r.UseDump()
	near(t, "the hit ratio", run(t, finish(t, r, Options{}), AllKeysLRU, 0)[0].Hits, 1.0/3, 0.001)
}

func TestPatternNames(t *testing.T) {
	for name, want := range map[string]string{
		"user:17:cart": "user:*:cart", "v2:bob": "v2:*", "job:0f8fad5b-dead-469f-a165-70867728950e:lock": "job:*:lock",
	} {
		if got := patternOf([]byte(name)); got != want {
			t.Errorf("%s is in %s, want %s", name, got, want)
		}
	}
}
