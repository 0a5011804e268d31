package pauses

import (
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func TestGap(t *testing.T) {
	type note struct {
		due, done int64
		success   bool
	}
	for name, test := range map[string]struct {
		notes []note
		want  int64
	}{
		"no requests":                    {nil, 0},
		"steady":                         {[]note{{0, 1, true}, {10, 11, true}, {20, 21, true}}, 10},
		"first request stalls":           {[]note{{0, 500, true}, {10, 501, true}}, 500},
		"requests queue up in a stall":   {[]note{{0, 1, true}, {10, 1001, true}, {20, 1002, true}, {30, 1003, true}}, 1000},
		"failures do not end a gap":      {[]note{{0, 1, true}, {10, 11, false}, {20, 21, false}, {30, 31, true}}, 30},
		"failing to the end":             {[]note{{0, 1, true}, {10, 11, false}, {20, 400, false}}, 399},
		"never a success":                {[]note{{5, 6, false}, {15, 95, false}}, 90},
		"an earlier end is ignored":      {[]note{{0, 50, true}, {1, 40, true}, {60, 61, true}}, 50},
		"longest gap wins, not the last": {[]note{{0, 1, true}, {10, 200, true}, {210, 211, true}}, 199},
		"the gap before a late answer":   {[]note{{0, 1, true}, {10, 31, true}}, 30},
	} {
		var g gap
		for _, n := range test.notes {
			g.note(n.due, n.done, n.success)
		}
		if g.longest != test.want {
			t.Errorf("%s: %d, want %d", name, g.longest, test.want)
		}
	}
}

// TestPauseOfWrites probes a slot that serves reads while its writes have to
// wait.
func TestPauseOfWrites(t *testing.T) {
	const ms = 1_000_000
	p := newGaps([]probeTarget{{slot: 3, key: "a"}, {slot: 9, key: "b"}})
	for i := int64(0); i < 100; i++ {
		for _, s := range []slot.Slot{3, 9, 4711} {
			r := &request.Request{Slot: s, Write: i%2 == 0, Due: i * ms}
			r.Done = r.Due + ms/10
			if s == 9 && r.Write && i >= 20 && i < 60 {
				r.Done = 60*ms + ms/10 // all writes have to wait until then
			}
			p.Record(0, r)
		}
	}
	// The write due at 18 ms succeeded at 18.1 ms, the next one at 60.1 ms.
	if got := *p.longestMillis(); got != 42 {
		t.Errorf("pause of %g ms, want 42", got)
	}
	if p.requests != 200 || p.failures != 0 {
		t.Errorf("got %d requests and %d failures, want 200 and 0", p.requests, p.failures)
	}
}

func TestProbeTargets(t *testing.T) {
	var moves []targets.Move
	for s := range 100 {
		moves = append(moves, targets.Move{Slot: slot.Slot(5000 + s), From: 0, To: 1})
	}
	for _, n := range []int{0, 1, 3, 4, 5, 100} {
		picked := probeTargets(moves[:n], maxProbedSlots, "p:")
		if len(picked) != min(n, maxProbedSlots) {
			t.Fatalf("%d moves: %d slots probed", n, len(picked))
		}
		seen := map[slot.Slot]bool{}
		for _, target := range picked {
			if slot.Of([]byte(target.key)) != target.slot || seen[target.slot] {
				t.Errorf("%d moves: key %q is not in slot %d, or that slot was picked twice", n, target.key, target.slot)
			}
			seen[target.slot] = true
		}
	}
}

func TestProbeSource(t *testing.T) {
	streams := probeLoad([]probeTarget{{slot: slot.Of([]byte("k")), key: "k"}, {slot: slot.Of([]byte("longer")), key: "longer"}}, time.Millisecond, 1)
	var r request.Request
	for i, stream := range streams {
		want := []string{"k", "longer"}[i]
		for n := range 4 {
			if !stream.Source.Next(&r) || string(r.Key()) != want || r.Write != (n%2 == 0) || r.Slot != slot.Of([]byte(want)) {
				t.Fatalf("stream %d, request %d: key %q, write %v, slot %d", i, n, r.Key(), r.Write, r.Slot)
			}
			if due := stream.Schedule.Next(); due != int64(n)*1e6+int64(i)*1e6/2 {
				t.Fatalf("stream %d, request %d: due %d", i, n, due)
			}
		}
	}
}

func TestProbeRemover(t *testing.T) {
	source := &probeRemover{probed: []probeTarget{{key: "a"}, {key: "bb"}}}
	var r request.Request
	for _, want := range []string{"a", "bb"} {
		if !source.Next(&r) || string(r.Key()) != want || r.Slot != slot.Of([]byte(want)) {
			t.Fatalf("got key %q in frame %q, want %q", r.Key(), r.Frame, want)
		}
	}
	if source.Next(&r) {
		t.Fatal("got a third request for only two keys")
	}
}

// TestPaceFollowsTheRate checks that the probes remain a small share of the
// load at low rates, and use the finest resolution at high rates.
func TestPaceFollowsTheRate(t *testing.T) {
	moves := []targets.Move{{Slot: 1}, {Slot: 2}, {Slot: 3}, {Slot: 4}, {Slot: 5}}
	for _, c := range []struct {
		options  Options
		rate     float64
		slots    int
		interval time.Duration
	}{
		{Options{}, 500, 4, 80 * time.Millisecond}, // as in a replay or a closed loop
		{Options{Rate: 300}, 300, 1, 33333333},
		{Options{Rate: 5_000}, 5_000, 2, 4 * time.Millisecond},
		{Options{Rate: 100_000}, 100_000, 4, time.Millisecond},
		{Options{Rate: 300, Interval: 2 * time.Millisecond}, 300, 4, 2 * time.Millisecond},
	} {
		c.options.Moves = moves
		if p := New(nil, c.options); len(p.Slots()) != c.slots || p.intervalAt(c.rate) != c.interval {
			t.Errorf("%g/s: %d slots every %s, want %d every %s", c.rate, len(p.Slots()), p.intervalAt(c.rate), c.slots, c.interval)
		}
	}
}

func TestOnlyPausesThatOverlapTheEventCount(t *testing.T) {
	p := newGaps([]probeTarget{{slot: 7}})
	succeeds := func(at int64) {
		p.Record(0, &request.Request{Slot: 7, Outcome: request.Outcome{Done: at, Status: request.OK}})
	}
	p.count(false)
	succeeds(1000) // a stall during the mover's checks
	p.count(true)
	succeeds(1010)
	p.count(false)
	succeeds(1050) // held by the last handover
	succeeds(3000)
	if got := p.reads[0].longest; got != 40 {
		t.Errorf("the longest pause is %d, want 40", got)
	}
}

// TestServedByTheNewOwner checks which replies show that a new owner serves a
// slot. Replies from the old owner do not, and neither do replies to requests
// sent with ASKING. The time counts from the takeover to the first reply that does.
func TestServedByTheNewOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newGaps([]probeTarget{{slot: 7, to: 2}, {slot: 9, to: 1}})
		takeover := targets.Phases{Takeover: targets.Phase{Began: time.Now()}}
		moved := []targets.Moved{
			{Move: targets.Move{Slot: 7, To: 2}, Phases: takeover},
			{Move: targets.Move{Slot: 9, To: 1}, Phases: takeover},
		}
		record := func(millis int, s slot.Slot, node int16, ask uint8) {
			time.Sleep(time.Duration(millis) * time.Millisecond)
			r := &request.Request{Slot: s}
			r.Node, r.Ask = node, ask
			p.Record(0, r)
		}
		record(2, 7, 1, 0)
		record(3, 7, 2, 1)
		if got := p.servedMillis(moved); got != nil {
			t.Errorf("servedMillis = %v; want nil, since the only replies came from another node or followed an ASK", *got)
		}
		record(4, 9, 1, 0)
		record(8, 7, 2, 0)
		record(20, 7, 2, 0)
		if got := p.servedMillis(moved); got == nil {
			t.Error("servedMillis = nil, although both new owners have replied")
		} else if *got != 17 {
			t.Errorf("servedMillis = %v; want 17, when the later slot was first served", *got)
		}
	})
}
