package consistency

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/workloads"
)

func accountsOf(l *Ledger) (map[string]*Account, int64) {
	return maps.Collect(l.All(func(slot.Slot) bool { return true })), l.Dropped()
}

func ledgerOfAllSlots(workers int) *Ledger {
	slots := make([]slot.Slot, slot.DefaultCount)
	for i := range slots {
		slots[i] = slot.Slot(i)
	}
	return NewLedger(slots, workers)
}

func TestRecomputedPreloadEqualsRecorded(t *testing.T) {
	for _, name := range []string{"mixed", "session"} {
		spec, err := workloads.Load(name)
		if err != nil {
			t.Fatal(err)
		}
		w, err := spec.Compile(workloads.Options{Keys: 3 * blockEntries})
		if err != nil {
			t.Fatal(err)
		}
		recorded := ledgerOfAllSlots(2)
		recomputed := ledgerOfAllSlots(3)
		recomputed.Preloaded(time.Unix(1, 0), func() request.Source { return w.Preload(0, 1) })
		var r request.Request
		for part := range 2 {
			for source := w.Preload(part, 2); source.Next(&r); {
				r.Status = request.OK
				recorded.Record(part, &r)
			}
		}
		recorded.NextPhase(time.Unix(1, 0))
		load := w.Stream(0)
		for i := range 5000 {
			load.Next(&r)
			r.Outcome = request.Outcome{Status: request.OK, Written: int64(2*i + 1), Done: int64(2*i + 2)}
			recorded.Record(i%2, &r)
			recomputed.Record(i%3, &r)
		}
		want, _ := accountsOf(recorded)
		for key, got := range recomputed.All(func(slot.Slot) bool { return true }) {
			if len(got.Candidates) == 0 && want[key] != nil && len(want[key].Candidates) == 0 {
				got.Candidates = want[key].Candidates
			}
			if want[key] != nil { // only a recomputed preload tells its elements from those of the load
				got.Added = want[key].Added
				got.preloaded = collection{}
			}
			if !reflect.DeepEqual(got, want[key]) {
				t.Fatalf("%s: %s has %+v, want %+v", name, key, got, want[key])
			}
			delete(want, key)
		}
		if len(want) > 0 {
			t.Errorf("%s: %d keys are missing", name, len(want))
		}
	}
}

func TestWhatHidesALostWriteIsUnchecked(t *testing.T) {
	incr := ended(request.OK, 1, 2, "INCR", ledgerKey)
	last := ended(request.OK, 8, 10, "SET", ledgerKey, stamped(ledgerKey, 7, 777))
	var crowd, outage []*request.Request
	for i := range uint64(maxVersions + 1) {
		crowd = append(crowd, set(ledgerKey, i+1, 1, 9))
		outage = append(outage, ended(request.TimedOut, 1, 2, "SET", ledgerKey, stamped(ledgerKey, 1, i)))
	}
	for name, test := range map[string]struct {
		writes          []*request.Request
		failover        bool
		lost, unchecked int64
	}{
		"a counter written once":   {[]*request.Request{incr}, true, 0, 0},
		"a counter in a failover":  {[]*request.Request{incr, incr}, true, 0, 1},
		"a counter in a migration": {[]*request.Request{incr, incr}, false, 0, 0},
		"a key with a TTL":         {[]*request.Request{ended(request.OK, 1, 2, "SET", ledgerKey, "v", "EX", "9")}, true, 0, 1},
		"the last of too many":     {append(slices.Clip(crowd), last), true, 0, 0},
		"a write after an outage":  {append(outage, last), true, 0, 0},
		"too many at once":         {crowd, false, 0, 1},
		"too many, and one later":  {append(crowd, set(ledgerKey, 99, 10, 11)), false, 1, 0},
	} {
		l := ledgerOfAllSlots(1)
		for _, w := range test.writes {
			l.Record(0, w)
		}
		accounts, _ := accountsOf(l)
		var out results.Integrity
		f := Findings{Risked: map[slot.Slot]bool{incr.Slot: test.failover}}
		f.Add(ledgerKey, accounts[ledgerKey], []byte(stamped(ledgerKey, 7, 777)), true, nil, &out)
		if out.Lost != test.lost || out.Unchecked != test.unchecked {
			t.Errorf("%s: %d lost and %d unchecked, want %d and %d", name, out.Lost, out.Unchecked, test.lost, test.unchecked)
		}
	}
}

func TestMostlyOverwrittenKeysProveNothing(t *testing.T) {
	const keys, failedAt = 10, 100
	for rewritten, want := range map[int]int64{0: 0, 5: 0, 6: 6, 10: 10} {
		f := Findings{FailedAt: failedAt, Risked: map[slot.Slot]bool{slot.Of([]byte(ledgerKey)): true}}
		for i := range keys {
			a := Account{Traits: Traits{Acked: true, Rewritten: true}, Newest: failedAt + int64(rewritten-i), Candidates: []candidate{{Stream: 7, Seq: 1}}}
			f.Add(ledgerKey, &a, []byte(stamped(ledgerKey, 7, 1)), true, nil, new(results.Integrity))
		}
		if got := f.Overwritten(); got != want {
			t.Errorf("%d of %d keys were rewritten: %d are unchecked, want %d", rewritten, keys, got, want)
		}
	}
}

func BenchmarkRecord(b *testing.B) {
	writes := make([]*request.Request, 200_000)
	for i := range writes {
		writes[i] = set("key:"+strconv.Itoa(i), 1, 0, 0)
	}
	l := ledgerOfAllSlots(1)
	for i := 0; b.Loop(); i++ {
		r := writes[i%len(writes)]
		r.Written = int64(i)
		r.Done = r.Written + 1
		l.Record(0, r)
	}
}

func TestInheritedKeysMayHoldAnyValueUntilTheyAreWritten(t *testing.T) {
	spec, err := workloads.Load("uniform")
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(workloads.Options{Keys: 10, Ratio: "1:0"})
	if err != nil {
		t.Fatal(err)
	}
	l := ledgerOfAllSlots(1)
	l.Inherited(func() request.Source { return w.Preload(0, 1) })
	var r request.Request
	w.Stream(0).Next(&r)
	r.Outcome = request.Outcome{Status: request.OK, Written: 1, Done: 2}
	l.Record(0, &r)
	for key, account := range l.All(func(slot.Slot) bool { return true }) {
		older, _ := account.Judge(key, []byte("of an earlier run"), true)
		absent, _ := account.Judge(key, nil, false)
		if written := key == string(r.Key()); (older == FoundLost) != written || absent != FoundLost {
			t.Errorf("%s (written: %t): finding %d for an older value, and %d for none", key, written, older, absent)
		}
	}
}
