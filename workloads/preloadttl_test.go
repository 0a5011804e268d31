package workloads

import (
	"math"
	"strconv"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// preloadedLives returns the share of keys that live longer than a millisecond,
// and their mean remaining life in seconds. A key without an end counts as +Inf.
func preloadedLives(t *testing.T, w *Workload, ratePerSec float64) (alive, meanSeconds float64) {
	t.Helper()
	var r request.Request
	for source := w.PreloadFor(ratePerSec, 0, 1); source.Next(&r); {
		millis := math.Inf(1)
		for rest := r.Frame; len(rest) > 0; {
			args, size, err := new(resp.CommandReader).Next(rest, nil)
			if err != nil || size == 0 {
				t.Fatalf("%q: %v", r.Frame, err)
			}
			if string(args[0]) == "PEXPIRE" || string(args[0]) == "SET" && len(args) == 5 {
				millis, _ = strconv.ParseFloat(string(args[len(args)-1]), 64)
			}
			rest = rest[size:]
		}
		if millis > 1 {
			alive++
			meanSeconds += millis / 1000
		}
	}
	return alive / float64(w.Keys()), meanSeconds / alive
}

func TestThePreloadLeavesTheSteadyState(t *testing.T) {
	const keys = 5000
	// With one write in 10 s for each key, and a life of 10 s:
	alive, left := 1-math.Exp(-1), 10/(1-math.Exp(-1))-10
	for name, c := range map[string]struct {
		kind              Type
		op                Mix
		rate, alive, left float64
	}{
		"unknown rate":     {String, Mix{Command: "SET", TTL: "10s"}, 0, 1, 5},
		"two lives":        {String, Mix{Command: "SET", TTL: "10s:1,30s:1"}, 0, 1, 12.5},
		"known rate":       {String, Mix{Command: "SET", TTL: "10s"}, keys / 10, alive, left},
		"literal":          {String, Mix{Command: "SET {key} {value} EX 10"}, keys / 10, alive, left},
		"only if absent":   {String, Mix{Command: "SET {key} {value} NX PX 10000"}, keys / 10, 0.5, 5},
		"nothing creates":  {String, Mix{Command: "GETEX", TTL: "10s"}, 1, 1, 5},
		"hash with EXPIRE": {Hash, Mix{Steps: []Step{{Command: "HSET"}, {Command: "EXPIRE", TTL: "10s"}}}, 2 * keys / 10, alive, left},
	} {
		spec := Spec{Name: "w", Keys: keys, Families: []Family{{Name: "k", Key: "k:%d", Type: c.kind}}, Operations: []Mix{c.op}}
		if c.kind == Hash {
			spec.Families[0].Elements = "2"
		}
		w, err := spec.Compile(Options{Seed: 1})
		if err != nil {
			t.Fatal(name, err)
		}
		if alive, left := preloadedLives(t, w, c.rate); math.Abs(alive-c.alive) > 0.025 || math.Abs(left/c.left-1) > 0.05 {
			t.Errorf("%s: %.3f of the keys live, for %.2f s; want %.3f, %.2f s", name, alive, left, c.alive, c.left)
		}
	}
}

func TestKeysAtStartCountsWhatThePreloadLeaves(t *testing.T) {
	spec := Spec{
		Name: "w", Keys: 4000, Popularity: Popularity{Kind: Zipf},
		Families: []Family{
			{Name: "new", Key: "new:%d", Preload: new(false)},
			{Name: "kept", Key: "kept:%d", TTL: "1d", Share: new(0.1)},
			{Name: "brief", Key: "brief:%d", Share: new(5.0)},
		},
		Operations: []Mix{{Command: "SET", TTL: "10s"}},
	}
	w, err := spec.Compile(Options{Seed: 3})
	if err != nil {
		t.Fatal(err)
	}
	for _, rate := range []float64{20, 2000} {
		alive, _ := preloadedLives(t, w, rate)
		if got, want := w.KeysAtStart(rate), int64(math.Round(alive*4000)); got != want || got == w.Preloaded() {
			t.Errorf("at %v/s: %d keys, want %d", rate, got, want)
		}
	}
	if got := w.KeysAtStart(0); got != w.Preloaded() {
		t.Errorf("without a rate: %d keys, want %d", got, w.Preloaded())
	}
}

func TestSkippedGapsChangeNoLife(t *testing.T) {
	const keys, ratePerSec = 500, 50
	replaces := Mix{Command: "SET", TTL: "10s:1,30s:1"}
	for name, operations := range map[string][]Mix{
		"every write replaces the life": {replaces},
		"with a fixed TTL":              {{Command: "SET", TTL: "20s"}},
		"with a range of TTLs":          {{Command: "SET", TTL: "10s-30s"}},
		"some writes remove the TTL":    {replaces, {Command: "GETSET {key} {value}"}},
		"some act only on missing keys": {replaces, {Name: "add", Command: "SET {key} {value} NX EX 20"}},
		"some act only on live keys":    {replaces, {Command: "GETEX", TTL: "20s"}},
	} {
		spec := Spec{Name: "w", Keys: keys, Families: []Family{{Name: "k", Key: "k:%d"}}, Operations: operations}
		w, err := spec.Compile(Options{Seed: 1})
		if err != nil {
			t.Fatal(name, err)
		}
		f := &w.families[0]
		var got []time.Duration
		for n := range f.keys {
			got = append(got, w.preloadedLife(f, n, ratePerSec))
		}
		f.lives.remembers = true // now every gap is simulated
		for n := range f.keys {
			if want := w.preloadedLife(f, n, ratePerSec); got[n] != want {
				t.Errorf("%s: key %d lives for %v, want %v", name, n, got[n], want)
				break
			}
		}
	}
}
