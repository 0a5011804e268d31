package pauses

import (
	"testing"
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
	for rate, want := range map[float64]Pace{
		0:       {4, time.Millisecond},
		300:     {1, 33333333},
		5_000:   {2, 4 * time.Millisecond},
		100_000: {4, time.Millisecond},
	} {
		got := PaceFor(0, rate, 0)
		if got != want {
			t.Errorf("%g/s: %+v, want %+v", rate, got, want)
		}
		if sent := float64(got.Slots) / got.Interval.Seconds(); rate > 0 && sent > 1.001*probeShare*rate {
			t.Errorf("load of %g/s: the probes send %g/s, which exceeds probeShare", rate, sent)
		}
	}
	if got := PaceFor(2*time.Millisecond, 300, 0); got != (Pace{4, 2 * time.Millisecond}) {
		t.Errorf("with an explicit interval: got %+v, want 4 slots every 2 ms", got)
	}
}

// TestServedByTheNewOwner checks which replies show that a new owner serves a
// slot. Replies from the old owner do not, and neither do replies to requests
// sent with ASKING.
func TestServedByTheNewOwner(t *testing.T) {
	p := newGaps([]probeTarget{{slot: 7, to: 2}})
	began := time.Now()
	moved := []targets.Moved{{Move: targets.Move{Slot: 7, To: 2}, Phases: targets.Phases{Takeover: targets.Phase{Began: began}}}}
	record := func(node int16, ask uint8) {
		r := &request.Request{Slot: 7}
		r.Node, r.Ask = node, ask
		p.Record(0, r)
	}
	record(1, 0)
	record(2, 1)
	if got := p.servedMillis(moved); got != nil {
		t.Errorf("servedMillis = %v; want nil, since the only replies came from another node or followed an ASK", *got)
	}
	record(2, 0)
	if got := p.servedMillis(moved); got == nil || *got < 0 {
		t.Errorf("servedMillis = %v; want a non-negative value once the new owner has replied", got)
	}
}
