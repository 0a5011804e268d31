package outage

import (
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// oneNode returns a Witness of two nodes with one worker, and a function that
// records a request to a slot. Its times are in milliseconds.
func oneNode(moving ...[]slot.Slot) (*Witness, func(s slot.Slot, status request.Status, due, taken, written, done int64)) {
	nodes := []slot.Node{{Host: "a", Port: 1}, {Host: "b", Port: 2}}
	w := NewWitness(slot.Even(slot.DefaultCount, nodes), 1, nil, moving...)
	return w, func(s slot.Slot, status request.Status, due, taken, written, done int64) {
		r := request.Request{Slot: s, Due: due * ms}
		r.Outcome = request.Outcome{Status: status, Node: -1, Taken: taken * ms, Written: written * ms, Done: done * ms}
		if status == request.Failed {
			r.Err = targets.ClassRefused
		}
		w.Record(0, &r)
	}
}

func wantOutage(t *testing.T, w *Witness, fromMillis, untilMillis int64) Disruption {
	t.Helper()
	all := w.Parts(10_000 * ms)[0].Disruptions
	if len(all) != 1 || all[0].From != fromMillis*ms || all[0].Nanos() != (untilMillis-fromMillis)*ms {
		t.Fatalf("got %+v, want one outage from %d to %d ms", all, fromMillis, untilMillis)
	}
	return all[0]
}

// TestBacklogIsNoOutage kills a node whose client is 3 s behind its schedule.
func TestBacklogIsNoOutage(t *testing.T) {
	w, record := oneNode()
	for at := int64(2); at <= 6000; at++ {
		record(0, request.OK, at/2, 0, at-1, at)
	}
	for due := int64(3000); due < 8000; due++ {
		record(0, request.Failed, due, 0, 0, max(7000, due))
	}
	for at := int64(8000); at < 10_000; at++ {
		record(0, request.OK, 8000+(at-8000)/2, 0, at, at)
	}
	record(0, request.CutOff, 9000, 0, 9999, 10_000)
	record(0, request.Unsent, 9001, 0, 0, 10_000)
	if d := wantOutage(t, w, 6000, 8000); d.First != 6000*ms || d.Failed != 5000 {
		t.Errorf("got %+v, want 5000 failures from 6000 ms on", d)
	}
}

// TestLateReportsOfALibrary has a library report the victims of an outage after
// newer requests have succeeded.
func TestLateReportsOfALibrary(t *testing.T) {
	w, record := oneNode()
	record(0, request.OK, 2999, 2999, 2999, 3000)
	record(0, request.OK, 3500, 6999, 6999, 7000)
	record(0, request.Unknown, 3000, 3000, 3000, 7600)
	if failing := w.Failing(0, 300*time.Millisecond); failing != nil {
		t.Errorf("a late report began a new outage: %v", failing)
	}
	wantOutage(t, w, 3000, 7000)
}

// TestMovedSlotsHideNoOutage freezes a node while a slot that has left it is
// served elsewhere.
func TestMovedSlotsHideNoOutage(t *testing.T) {
	w, record := oneNode([]slot.Slot{5})
	record(0, request.OK, 999, 0, 999, 1000)
	for at := int64(1000); at < 5000; at += 10 {
		record(5, request.OK, at, 0, at, at+1)
	}
	if w.Serves(0, 1000*ms) {
		t.Error("the frozen node counts as serving")
	}
	record(0, request.OK, 1000, 0, 1000, 5000)
	wantOutage(t, w, 1000, 5000)
}

// TestDistantFailuresOfASlotAreNoOutage fails two requests to one slot, with no
// request to it between them, while its node keeps answering.
func TestDistantFailuresOfASlotAreNoOutage(t *testing.T) {
	w, record := oneNode()
	for at := int64(1); at < 9000; at++ {
		record(0, request.OK, at, 0, at, at)
		if at%500 == 0 {
			record(slot.Slot(1+at%8000), request.Unknown, at, 0, at, at)
		}
	}
	for _, d := range w.Parts(9000 * ms)[0].Disruptions {
		if d.Nanos() > int64(shortestWait) {
			t.Errorf("got an outage of %d ms", d.Nanos()/ms)
		}
	}
}

// TestReadsHideNoRefusedWrites demotes a primary from 2 s to 7 s. Each write ends
// after a newer read has succeeded.
func TestReadsHideNoRefusedWrites(t *testing.T) {
	w := NewWitness(slot.Even(slot.DefaultCount, []slot.Node{{Host: "a", Port: 1}}), 2, nil)
	for at := int64(100); at < 10_000; at += 100 {
		worker := int(at / 100 % 2)
		read := request.Batch{Due: at * ms, Done: (at + 1) * ms, Items: []request.Item{{}}}
		w.RecordBatch(worker, &read)
		write := request.Request{Write: true, Slot: slot.Slot(at), Due: at * ms}
		write.Written = at * ms
		write.Done = (at + 2) * ms
		if 2000 <= at && at < 7000 {
			write.Status = request.Failed
			write.Err = "READONLY"
		}
		w.Record(worker, &write)
		if at == 6000 && (w.Serves(0, 0) || len(w.Failing(0, 3*time.Second)) != 1) {
			t.Error("the demoted primary counts as serving")
		}
	}
	if d := wantOutage(t, w, 2000, 7002); !d.ReadsServed || d.Failed != 50 {
		t.Errorf("got %+v, want 50 failures while reads were served", d)
	}
}

// TestAnOutageEndsWhenItsRequestsAreServed freezes a node from 1 s to 5 s. It then answers one request,
// and the next answer comes at some later time.
func TestAnOutageEndsWhenItsRequestsAreServed(t *testing.T) {
	for name, c := range map[string]struct {
		servesUntil, due, done int64 // the last two are of the request that ends the second silence
		wantUntil              int64
	}{
		"the successor has stalled too":   {servesUntil: 5000, due: 1010, done: 6200, wantUntil: 6200},
		"it stalls for longer":            {servesUntil: 5000, due: 1010, done: 9900, wantUntil: 9900},
		"a short delay":                   {servesUntil: 5000, due: 1010, done: 5400, wantUntil: 5000},
		"a new request meets a new stall": {servesUntil: 5000, due: 5010, done: 6200, wantUntil: 5000},
		"a backlog meets a later stall":   {servesUntil: 7000, due: 1010, done: 8200, wantUntil: 5000},
	} {
		w, record := oneNode()
		record(0, request.OK, 999, 0, 999, 1000)
		for at := int64(5000); at <= c.servesUntil; at += 10 {
			record(0, request.OK, 1000, 0, 1000, at)
		}
		record(0, request.OK, c.due, 0, c.servesUntil, c.done)
		seen, _ := w.Parts(10_000 * ms)[0].Within(0, 10_000*ms)
		if got := seen.Chained(); got.From != 1000*ms || got.Until != c.wantUntil*ms {
			t.Errorf("%s: got an outage from %d to %d ms, want 1000 to %d", name, got.From/ms, got.Until/ms, c.wantUntil)
		}
	}
}
