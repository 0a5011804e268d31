package profile

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/testkit"
	"slotbench/workloads"
)

// store is a server that knows only the lengths of its keys, and when they expire. A command takes 1 ms.
type store struct {
	keys                   map[string]stored
	millis                 int64
	log                    *Log // may be nil
	reads, hits, replied   float64
	commands, elementsHeld float64 // the latter is summed over the commands
	elements               int
}

type stored struct {
	kind      rdb.Kind
	length    int
	endMillis int64
}

func (s *store) do(format string, args ...any) (length int) {
	line := fmt.Sprintf(format, args...)
	if s.log != nil {
		s.log.Add(&traffic.Command{Args: bytes.Fields([]byte(line))}, 1000*s.millis)
	}
	return s.run(strings.Fields(line))
}

func (s *store) run(words []string) (length int) {
	if s.millis++; s.millis%100 == 0 {
		for name := range s.keys {
			s.put(name, s.get(name))
		}
	}
	if len(words) == 1 {
		return 0
	}
	k := s.get(words[1])
	last, _ := strconv.ParseInt(words[len(words)-1], 10, 64)
	millis := map[string]int64{"EX": 1000, "EXPIRE": 1000, "PX": 1, "PEXPIRE": 1}
	switch words[0] {
	case "GET", "LRANGE":
		s.reads++
		s.hits += float64(min(k.length, 1))
		s.replied += float64(k.length)
	case "SET":
		k = stored{kind: rdb.String, length: 1}
		if len(words) > 3 {
			k.endMillis = s.millis + last*millis[words[3]]
		}
	case "EXPIRE", "PEXPIRE":
		k.endMillis = s.millis + last*millis[words[0]]
	case "RPUSH":
		k.kind = rdb.List
		k.length += len(words) - 2
	case "LPOP", "BLPOP":
		k.length = max(0, k.length-1)
	case "LTRIM":
		k.length = min(k.length, int(last)+1)
	case "DEL":
		k.length = 0
	}
	s.put(words[1], k)
	s.commands++
	s.elementsHeld += float64(s.elements)
	return k.length
}

func (s *store) get(name string) stored {
	if k := s.keys[name]; k.endMillis == 0 || k.endMillis > s.millis {
		return k
	}
	return stored{}
}

func (s *store) put(name string, k stored) {
	s.elements += k.length - s.keys[name].length
	if s.keys[name] = k; k.length == 0 {
		delete(s.keys, name)
	}
}

func (s *store) resetCounters() { *s = store{keys: s.keys, millis: s.millis, elements: s.elements} }

func (s *store) dump() (all []*keyset.Key) {
	for name, k := range s.keys {
		key := &keyset.Key{Text: []byte(name), Count: 1, Kind: k.kind, HasKind: true, Elements: uint64(k.length), HasBytes: true, HasTTL: true}
		key.Bytes = 150 + 20*key.Elements
		if k.endMillis > 0 {
			key.TTL, key.ExpireMillis, key.LeftMillis = keyset.TTLMinute, k.endMillis, k.endMillis-s.millis
		}
		all = append(all, key)
	}
	return all
}

func TestAFittedWorkloadStaysLikeItsApplication(t *testing.T) {
	testkit.Long(t)
	const logged = 4000 // milliseconds
	cache := func(pages, seconds int) func(*store, *rand.Rand) {
		return func(s *store, r *rand.Rand) {
			if page := r.IntN(pages); s.do("GET page:%d", page) == 0 {
				s.do("SET page:%d html EX %d", page, 1+r.IntN(2*seconds))
			}
		}
	}
	for name, c := range map[string]struct {
		step                 func(*store, *rand.Rand)
		dumpsLater, counters bool
	}{
		"TTL within the log":  {step: cache(300, 1)},
		"TTL beyond the log":  {step: cache(1200, 5)},
		"dump after the log":  {step: cache(1200, 5), dumpsLater: true},
		"most reads are cold": {step: cache(3000, 1)},
		"evictions": {counters: true, step: func(s *store, r *rand.Rand) {
			s.put(fmt.Sprint("page:", r.IntN(900)), stored{})
			cache(300, 100)(s, r)
		}},
		"updates are no fills": {step: func(s *store, r *rand.Rand) {
			user := r.IntN(300)
			if s.do("GET session:%d", user); r.IntN(3) == 0 {
				s.do("SET session:%d state EX 20", user)
			}
		}},
		"checkout at five items": {step: func(s *store, r *rand.Rand) {
			cart := r.IntN(700)
			if s.do("RPUSH cart:%d item", cart); s.do("LRANGE cart:%d 0 -1", cart) == 5 {
				s.do("MULTI")
				s.do("LRANGE cart:%d 0 -1", cart)
				s.do("DEL cart:%d", cart)
				s.do("EXEC")
			}
		}},
		"carts expire": {counters: true, step: func(s *store, r *rand.Rand) {
			cart := r.IntN(300)
			if s.do("LRANGE cart:%d 0 -1", r.IntN(300)); s.do("RPUSH cart:%d a b", cart) == 2 {
				s.do("EXPIRE cart:%d 3", cart)
			}
		}},
		"queue with a backlog": {step: func(s *store, _ *rand.Rand) {
			if s.do("RPUSH jobs job") > 20 {
				s.do("BLPOP jobs 5")
			}
			s.do("LRANGE jobs 0 -1")
		}},
		"polled inboxes": {step: func(s *store, r *rand.Rand) {
			user := r.IntN(300)
			if s.do("RPUSH inbox:%d mail", user) > 4 {
				s.do("LPOP inbox:%d", user)
			}
			s.do("LRANGE inbox:%d 0 -1", user)
			s.do("LPOP inbox:%d", 300+user%100)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			app, random := &store{keys: map[string]stored{}}, rand.New(rand.NewPCG(1, 2))
			runFor := func(millis int64) {
				for end := app.millis + millis; app.millis < end; {
					c.step(app, random)
				}
			}
			runFor(4 * logged)
			app.resetCounters()
			app.log = NewLog()
			dump := app.dump()
			if runFor(logged); c.dumpsLater {
				dump = app.dump()
			}
			miner := template.New()
			for _, k := range dump {
				miner.Add(k)
				app.log.Visit(k)
			}
			for _, k := range app.log.keys() {
				miner.Add(&keyset.Key{Text: []byte(k.text), Logged: true, Ops: 1, HasOps: true})
			}
			shape := Shape{Name: "fit", Templates: app.log.Mark(miner), Log: app.log, MemoryBytes: true, Model: rdb.NewEstimator(rdb.Info{}, false)}
			if c.counters {
				shape.Original = &traffic.Cost{Requests: logged, Hits: int64(app.hits), Misses: int64(app.reads - app.hits)}
			}
			f := Fit(shape)
			w, err := f.Spec.Compile(workloads.Options{Streams: 1})
			if err != nil || len(f.notices.Serious()) > 0 {
				t.Fatal(err, f.notices)
			}
			fitted := &store{keys: map[string]stored{}}
			for _, words := range sent(w.Preload(0, 1), math.MaxInt) {
				fitted.run(words)
			}
			for i, words := range sent(w.Stream(0), 5*logged) {
				if fitted.run(words); i == 3*logged {
					fitted.millis += 100 * logged // a lower rate must change nothing
					fitted.resetCounters()
				}
			}
			hits, replies := fitted.hits/fitted.reads-app.hits/app.reads, fitted.replied/fitted.reads/(app.replied/app.reads)
			data := fitted.elementsHeld / fitted.commands / (app.elementsHeld / app.commands)
			if !(math.Abs(hits) < 0.03 && max(replies, 1/replies, data, 1/data) < 1.4) {
				t.Errorf("hits differ by %.3f, replies by a factor of %.2f, and the data by one of %.2f", hits, replies, data)
			}
		})
	}
}

func TestFitWarnsOfDrift(t *testing.T) {
	for line, drifts := range map[string]bool{
		"RPUSH l a": true, "LPOP l": true, "SPOP s": true, "APPEND item:1 a": true, "SET item:1 a; GETDEL item:1": true,
		"XADD x * a b": true, "RPUSH l a; LTRIM l 0 9999": true, "RPUSH l a; RPUSH l a; LPOP l": true,
		"XADD x MAXLEN ~ 300 * a b": false, "RPUSH l a; LTRIM l -300 -1": false, "SADD s a; SPOP s": false,
		"ZADD z 1 a; BZPOPMIN other z 0": false, "LPUSH l a; LMOVE l busy RIGHT LEFT": false, "HSET h a b; DEL h": false,
	} {
		if f, _ := fitTo(t, line); f.notices.Has(dataDrifts) != drifts {
			t.Errorf("%s: notices %v, want a drift: %t", line, f.notices, drifts)
		}
	}
}

func TestFitWarnsThatItKeepsFinishedJobs(t *testing.T) {
	for last, warns := range map[string]bool{"DEL": true, "GET": false} {
		var lines []string
		for i := range 300 {
			lines = append(lines, fmt.Sprintf("SET job:%d x; GET job:%[1]d; %s job:%[1]d", i, last))
		}
		if f, _ := fitTo(t, lines...); f.notices.Has(dataDrifts) != warns {
			t.Errorf("%s: %v", last, f.notices)
		}
	}
}
