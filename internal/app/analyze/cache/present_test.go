package cache

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/accesses"
	"slotbench/internal/keys/hitcurve"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// halfFull returns the report for even reads of 400 keys of 100 kB, on a server of 21 MB
// that holds 200 of them and refills the others. A scanner then inspects some keys.
func halfFull(t *testing.T, observed Observed, refusals *Refusals, scanned int) *Report {
	const keys, keyBytes, baseBytes = 400, 98_304, 1_000_000
	r, random := hitcurve.NewRecorder(nil, hitcurve.Limits{Events: 20_000, Keys: 1000}), rand.New(rand.NewPCG(1, 1))
	held, has := random.Perm(keys)[:keys/2], map[int]bool{}
	dump := append([]int{}, held...)
	for _, n := range held {
		has[n] = true
	}
	for i := range int64(6000) {
		n := random.IntN(keys)
		a := accesses.Access{Nanos: i * 2e9, Key: fmt.Append(nil, "k:", n), NameBytes: 5, Times: 1, TTLMillis: accesses.KeepTTL}
		if r.Add(&a); has[n] {
			continue
		}
		a.Op = accesses.Set
		a.TTLMillis = 0
		a.Value = accesses.Value{Shape: rdb.Shape{Kind: rdb.String, TextBytes: keyBytes - 100, Texts: true}, Text: a.Key}
		r.Add(&a)
		victim := random.IntN(len(held))
		has[held[victim]] = false
		has[n] = true
		held[victim] = n
	}
	for range scanned {
		r.Add(&accesses.Access{Op: accesses.Inspect, Key: []byte("k:0"), Times: 1})
	}
	r.UseDump()
	for _, n := range dump {
		r.AddDumped(&keyset.Key{Text: fmt.Append(nil, "k:", n), Bytes: keyBytes})
	}
	observed.Nodes = 1
	observed.KeysBytes = r.DumpBytes(rdb.Info{})
	model := hitcurve.Options{WarmUp: 0.5, Dumped: hitcurve.DumpedBefore, Server: hitcurve.Server{BaseBytes: baseBytes}}
	s, err := r.Finish(model)
	if err != nil {
		t.Fatal(err)
	}
	report, err := New(t.Context(), s, hitcurve.NewSimulator(s), Options{
		Policies: []hitcurve.Policy{hitcurve.AllKeysLRU}, Sizes: []int64{30e6}, Model: model, Observed: &observed, UsualBaseBytes: 3e6,
		Refusals: refusals,
	})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestTheModelIsTestedOnTheRecordedServer(t *testing.T) {
	const used = 20_700_000
	counters := func(hits, usedAfter int64) *Counters {
		return &Counters{Hits: hits, Misses: 6000 - hits, UsedBytes: usedAfter, LimitBytes: used, Policy: "allkeys-random"}
	}
	for _, c := range []struct {
		name     string
		observed Observed
		checks   int
		agrees   bool
	}{
		{"an RDB file", Observed{UsedBytes: used}, 2, true},
		{"memory outside the keys", Observed{UsedBytes: 32e6}, 2, false},
		{"counters", Observed{UsedBytes: used, Counters: counters(3000, used)}, 3, true},
		{"fewer hits", Observed{UsedBytes: used, Counters: counters(2400, used)}, 3, false},
		{"more hits", Observed{UsedBytes: used, Counters: counters(3600, used)}, 3, false},
		{"growth", Observed{UsedBytes: used, Counters: counters(3000, 30e6)}, 3, false},
		{"another policy", Observed{UsedBytes: used, Counters: &Counters{Hits: 3000, Misses: 3000, UsedBytes: used, LimitBytes: used, Policy: "allkeys-new"}},
			3, false},
	} {
		r := halfFull(t, c.observed, nil, 0)
		doubts := r.Notices
		answer, err := json.Marshal(r.Answers[0])
		confident := c.agrees
		if err != nil || len(r.Present.Checks) != c.checks || r.Present.Agrees != confident || doubts.Has(ModelDisagrees) == confident ||
			strings.Contains(string(answer), `"hit_ratio":null`) == confident || curveHasHits(r) != confident {
			t.Errorf("%s: %v, %v, %s, %v", c.name, r.Present, doubts, answer, err)
		}
		if tested := r.sayPresent(); strings.Contains(tested, " agrees") != c.agrees || strings.Contains(tested, "disagrees") == c.agrees {
			t.Errorf("%s: %s", c.name, tested)
		}
	}
}

// agreeing returns what the server of halfFull says, after a scanner has inspected some keys.
func agreeing(scanned int64) Observed {
	const used = 20_700_000
	return Observed{UsedBytes: used, Counters: &Counters{Hits: 3000 + scanned, Misses: 3000, UsedBytes: used, LimitBytes: used, Policy: "allkeys-random"}}
}

func TestTheHitsOfAScannerAreNotCompared(t *testing.T) {
	if c := halfFull(t, agreeing(6000), nil, 6000).Present.hitsCheck(); !c.Agrees || c.Observed[0] != 0.5 {
		t.Errorf("%+v", c)
	}
}

func TestRefusedWritesLeaveNoConfidentFigure(t *testing.T) {
	for writes, confident := range map[int64]bool{0: false, 1: true, 900: false} {
		r := halfFull(t, agreeing(0), &Refusals{Writes: writes, Policy: "noeviction"}, 0)
		if r.Notices.Has(RefusedWrites) == confident || (r.Present != nil) != confident || curveHasHits(r) != confident {
			t.Errorf("%d refused writes: %v", writes, r.Notices)
		}
	}
}

// curveHasHits reports whether the first row of csv-curve has a hit ratio.
func curveHasHits(r *Report) bool {
	first := output.Rows(report.Output(r), "curve")[0]
	return !reflect.ValueOf(human.FieldNamed(first, "hit_share").Value).IsZero()
}
