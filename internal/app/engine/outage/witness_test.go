package outage

import (
	"reflect"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

const ms = int64(time.Millisecond)

// load sends requests to the slots of two nodes in turn, one per millisecond to
// each node. Two workers take turns to record them.
type load struct{ w *Witness }

func (l load) send(node int, from, to int64, status request.Status, class string) {
	for at := from; at < to; at++ {
		r := request.Request{Slot: slot.Slot(node*8192 + int(at)%4), Due: at * ms}
		r.Outcome = request.Outcome{Status: status, Err: class, Node: int16(node), Written: at * ms, Done: at*ms + ms/10, BytesIn: 5}
		if class == targets.ClassRefused {
			r.Node, r.Written, r.BytesIn = -1, 0, 0
		}
		l.w.Record(int(at)%2, &r)
	}
}

func newLoad(begins func(due, done int64)) load {
	nodes := []slot.Node{{Host: "a", Port: 1}, {Host: "b", Port: 2}}
	return load{NewWitness(slot.Even(slot.DefaultCount, nodes), 2, begins)}
}

func TestOutageOfOneNode(t *testing.T) {
	var begun []int64
	l := newLoad(func(due, _ int64) { begun = append(begun, due/ms) })
	l.send(0, 0, 5000, request.OK, "")
	l.send(1, 0, 2000, request.OK, "")
	l.send(1, 2000, 2002, request.Unknown, targets.ClassReset)
	l.send(1, 2002, 3000, request.Failed, targets.ClassRefused)
	if failing := l.w.Failing(0, 300*time.Millisecond); len(failing) != 1 || failing[1]/ms > 2001 {
		t.Errorf("during the outage: Failing = %v, want only node 1, since about 2000 ms", failing)
	}
	l.send(1, 3000, 3500, request.Failed, "CLUSTERDOWN")
	l.send(1, 3500, 5000, request.OK, "")
	if failing := l.w.Failing(0, 0); failing != nil {
		t.Errorf("still failing: %v", failing)
	}
	parts := l.w.Parts(5000 * ms)
	if _, found := parts[0].Within(0, 5000*ms); found {
		t.Errorf("the healthy node has a disruption: %+v", parts[0])
	}
	s, found := parts[1].Within(1900*ms, 5000*ms)
	if !found || len(parts[1].Disruptions) != 1 {
		t.Fatalf("got %+v, want exactly one disruption", parts[1])
	}
	want := map[string]int64{"unknown": 2, targets.ClassRefused: 998, "CLUSTERDOWN": 500}
	if s.First != 2000*ms || s.Last != 3499*ms || s.Failed != 1500 || s.Unanswered != 1000 || !reflect.DeepEqual(s.Kinds, want) {
		t.Errorf("got %+v, want 1500 failures (1000 unanswered) from 2000 to 3499 ms", s)
	}
	if away := s.Nanos(); away < 1498*ms || away > 1502*ms {
		t.Errorf("unavailable for %d ns, want about 1.5 s", away)
	}
	if len(begun) != 1 || begun[0] != 2000 || parts[1].Spacing != ms {
		t.Errorf("outages began at %v ms, with a request every %d ns; want [2000] and 1 ms", begun, parts[1].Spacing)
	}
}

// TestOutageOfOneSlot checks that a failing slot is found while other slots of
// its node are served. It also checks that errors from a working server do not
// count as an outage.
func TestOutageOfOneSlot(t *testing.T) {
	l := newLoad(nil)
	for at := int64(0); at < 4000; at++ {
		status, class := request.OK, ""
		if at%4 == 2 && at >= 1000 && at < 3000 {
			status, class = request.Failed, "CLUSTERDOWN"
		}
		l.send(0, at, at+1, status, class)
	}
	l.send(1, 0, 4000, request.Failed, "OOM")
	parts := l.w.Parts(4000 * ms)
	if s, found := parts[0].Within(0, 4000*ms); !found || s.Nanos() != 1996*ms || s.Failed != 500 {
		t.Errorf("got %+v, want 500 failures over 1996 ms", s)
	}
	if _, found := parts[1].Within(0, 4000*ms); found {
		t.Errorf("OOM errors counted as an outage: %+v", parts[1])
	}
}

// TestDelayingAndUnendingOutages checks two outages: one that only delays
// requests, and one that lasts until the end of the load.
func TestDelayingAndUnendingOutages(t *testing.T) {
	l := newLoad(nil)
	l.send(0, 0, 1000, request.OK, "")
	waited := request.Request{Due: 1000 * ms, Outcome: request.Outcome{Written: 1000 * ms, Done: 1400 * ms}}
	l.w.Record(0, &waited) // a failover that delays a request, but fails none
	l.send(0, 1400, 3000, request.OK, "")
	l.send(1, 0, 2500, request.OK, "")
	l.send(1, 2500, 3000, request.Failed, targets.ClassRefused)
	parts := l.w.Parts(3000 * ms)
	if s, found := parts[0].Within(900*ms, 1500*ms); !found || s.Failed != 0 || s.Nanos() != 400*ms {
		t.Errorf("delayed request: got %+v, want 400 ms without failures", s)
	}
	if s, found := parts[1].Within(2000*ms, 3000*ms); !found || s.Until != 3000*ms || s.Nanos() < 499*ms {
		t.Errorf("unending outage: got %+v, want it to last until 3000 ms", s)
	}
}

// TestSeparateDisruptions checks that two separate outages count as two
// disruptions. Requests that only wait in a queue must not count as a
// disruption.
func TestSeparateDisruptions(t *testing.T) {
	var begun int
	l := newLoad(func(int64, int64) { begun++ })
	for _, from := range []int64{0, 4000} {
		l.send(0, from, from+1000, request.OK, "")
		l.send(0, from+1000, from+1500, request.Failed, targets.ClassRefused)
		l.send(0, from+1500, from+4000, request.OK, "")
	}
	l.send(0, 8000, 8100, request.Unsent, "")
	if parts := l.w.Parts(8000 * ms); len(parts[0].Disruptions) != 2 || begun != 2 {
		t.Errorf("got %d callbacks and disruptions %+v, want 2 of each", begun, parts[0].Disruptions)
	}
}

// A former primary holds a request from 1 s on. Its successor serves the others from 2 s until the load ends at 4 s.
func TestARequestThatWasLeftBehindBeginsNoOutage(t *testing.T) {
	l := newLoad(nil)
	l.send(0, 0, 1000, request.OK, "")
	l.send(0, 2000, 4000, request.OK, "")
	held := request.Request{Due: 1000 * ms}
	held.Outcome = request.Outcome{Status: request.TimedOut, Written: 1000 * ms, Done: 6000 * ms}
	l.w.Record(0, &held)
	if seen, _ := l.w.Parts(4000 * ms)[0].Within(0, 6000*ms); seen.Unfinished || seen.Nanos()/ms > 1010 || seen.Nanos()/ms < 990 {
		t.Errorf("got %+v, want an outage of a second that has ended", seen)
	}
}
