package workloads

import (
	"math"
	"math/rand/v2"
	"testing"

	"slotbench/internal/load/request"
)

// lastingAlive returns the share of equally popular keys that exist after a cache client has run
// for 30 times their time to live. Times are in units of that.
func lastingAlive(requestsPerKey, writeShare, missShare float64) float64 {
	const keys, length = 5000, 30
	random := rand.New(rand.NewPCG(1, 2))
	alive := 0.0
	for range keys {
		expiry := 0.0
		for now := 5 * random.Float64(); now < length; now += random.ExpFloat64() / requestsPerKey {
			if random.Float64() < writeShare || (now >= expiry && random.Float64() >= missShare) {
				expiry = now + 1
			}
		}
		if expiry > length {
			alive++
		}
	}
	return alive / keys
}

func TestThePreloadCountsFills(t *testing.T) {
	const keys, ttlSeconds = 5000, 120
	for _, c := range []struct {
		set                        Mix
		perKey, writeShare, misses float64
	}{
		{Mix{Command: "SET", TTL: "2m"}, 0.6, 0.001, 0},
		{Mix{Command: "SET", TTL: "2m"}, 7, 0, 0},
		{Mix{Command: "SET", TTL: "2m"}, 2, 0.1, 0.7},
		{Mix{Command: "SETEX", TTL: "2m"}, 0.1, 0.3, 0},
		{Mix{Command: "SET {key} {value} EX 120"}, 3, 0.5, 0},
	} {
		c.set.Weight = &c.writeShare
		get := Mix{Command: "GET", Weight: new(1 - c.writeShare), Misses: c.misses}
		spec := Spec{Name: "w", Keys: keys, Families: []Family{{Name: "k", Key: "k:%d"}}, Operations: []Mix{get, c.set}}
		w, err := spec.Compile(Options{Seed: 1, FillMisses: true})
		if err != nil {
			t.Fatal(err)
		}
		alive, _ := preloadedLives(t, w, c.perKey*keys/ttlSeconds)
		if want := lastingAlive(c.perKey, c.writeShare, c.misses); math.Abs(alive-want) > 0.03 {
			t.Errorf("%s, %v requests a key: %.3f of the keys live, want %.3f", c.set.Command, c.perKey, alive, want)
		}
	}
}

func TestFillsOfPlantedMissesChangeThePreload(t *testing.T) {
	for misses, want := range map[float64]bool{0: true, 0.1: false} {
		spec := Spec{Name: "w", Keys: 10, Families: []Family{{Name: "k", Key: "k:%d"}}, Operations: []Mix{{Command: "GET", Misses: misses}}}
		if w, err := spec.Compile(Options{FillMisses: true}); err != nil || w.KeepsPreload() != want {
			t.Errorf("misses %v: want %t (error: %v)", misses, want, err)
		}
	}
}

func compiledPreset(t *testing.T, name string, o Options) *Workload {
	t.Helper()
	spec, err := Load(name)
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(o)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// One stream runs far ahead of the others, which have not begun.
func TestLatestReadsOnlyKeysThatExist(t *testing.T) {
	w := compiledPreset(t, "ycsb-d", Options{Keys: 1000, Streams: 7})
	inserted := map[string]bool{}
	for i := range w.Keys() {
		inserted[string(w.Key(i))] = false
	}
	var r request.Request
	ofInserted := 0
	for stream, n := w.Stream(3), 0; n < 2000 && stream.Next(&r); n++ {
		switch isNew, exists := inserted[string(r.Key())]; {
		case r.Write:
			inserted[string(r.Key())] = true
		case !exists:
			t.Fatalf("request %d reads %s, which nobody has written", n, r.Key())
		case isNew:
			ofInserted++
		}
	}
	if ofInserted < 1400 || ofInserted > 1700 { // by Zipf's law, 81 % of 1,900 reads while 700 keys are added
		t.Errorf("%d reads of inserted keys", ofInserted)
	}
}

func TestACopyOfAStreamHasItsOwnRecentKeys(t *testing.T) {
	keys := func(s request.Source) (all string) {
		var r request.Request
		for n := 0; n < 300 && s.Next(&r); n++ {
			all += string(r.Key())
		}
		return all
	}
	stream := compiledPreset(t, "twitter-12", Options{Keys: 100, Streams: 2}).Stream(0)
	keys(stream)
	if twin, _ := request.Copy(stream); keys(stream) != keys(twin) {
		t.Error("the copy names other keys than its stream")
	}
}
