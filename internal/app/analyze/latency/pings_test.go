package latency

import (
	"reflect"
	"testing"
	"time"

	"slotbench/internal/load/request"
)

const ms = int64(time.Millisecond)

func TestScheduleHasOnePingInEachIntervalAtAnyPhase(t *testing.T) {
	s := newSchedule(0, 10)
	var phases [10]int
	for i := range int64(1000) {
		due := s.Next()
		if due/(100*ms) != i {
			t.Fatalf("PING %d is due at %v", i, time.Duration(due))
		}
		phases[due%(100*ms)/(10*ms)]++
	}
	for phase, pings := range phases {
		if pings < 60 {
			t.Errorf("only %d of 1000 PINGs are due in tenth %d of their interval", pings, phase)
		}
	}
}

// keptRequests is a sink that keeps its requests.
type keptRequests []request.Request

func (k *keptRequests) Record(_ int, r *request.Request) { *k = append(*k, *r) }

// pingAt returns a request that was sent and done at these milliseconds, with an error or "".
func pingAt(sent, done int64, class string) *request.Request {
	r := &request.Request{Due: sent * ms, Outcome: request.Outcome{Ready: sent * ms, Written: sent * ms, Done: done * ms, Err: class}}
	if class != "" {
		r.Status = request.Failed
	}
	return r
}

func nodeOf(addr string, requests ...*request.Request) Node {
	log := pingLog{sink: &keptRequests{}}
	for _, r := range requests {
		log.Record(0, r)
	}
	log.endOutage(0)
	n := Node{Addr: addr}
	n.count(log.pings, log.outages)
	return n
}

func TestAnErrorIsNoFastAnswer(t *testing.T) {
	n := nodeOf("a", pingAt(0, 2, ""), pingAt(100, 101, "BUSY"), pingAt(200, 201, "BUSY"), pingAt(300, 301, "LOADING"), pingAt(400, 404, ""))
	if want := []Outage{{AtSeconds: 0.1, Millis: 205, Pings: 3, Errors: []string{"BUSY", "LOADING"}}}; !reflect.DeepEqual(n.Outages, want) {
		t.Errorf("outages = %+v, want %+v", n.Outages, want)
	}
	if n.Failed != 3 || *n.MinUS != 2000 || *n.P50US != 5000 || *n.MaxUS != 205_000 || n.P99US != nil {
		t.Errorf("%d failed, min %v, p50 %v, max %v, p99 %v", n.Failed, *n.MinUS, *n.P50US, *n.MaxUS, n.P99US)
	}
	if n := nodeOf("a", pingAt(0, 7, ""), pingAt(100, 101, "conn-reset")); *n.MinUS != 7000 {
		t.Errorf("min = %v µs, want that of the only reply", *n.MinUS)
	}
	if n := nodeOf("a", pingAt(0, 1, "conn-refused")); n.Answered() || n.MinUS != nil {
		t.Errorf("a node without a reply has a latency: %+v", n)
	}
}

func TestPercentilesAreNearestRanks(t *testing.T) {
	var requests []*request.Request
	for i := range int64(200) {
		requests = append(requests, pingAt(i*1000, i*1000+200-i, ""))
	}
	if n := nodeOf("a", requests...); *n.MinUS != 1000 || *n.P50US != 100_000 || *n.P99US != 198_000 || *n.MaxUS != 200_000 {
		t.Errorf("min %v, p50 %v, p99 %v, max %v", *n.MinUS, *n.P50US, *n.P99US, *n.MaxUS)
	}
}

func TestOwnDelayIsNotTheServers(t *testing.T) {
	var passed keptRequests
	log := pingLog{node: 2, sink: &passed}
	r := pingAt(500, 501, "")
	r.Due = 0
	log.Record(0, r)
	if log.late != 1 || log.pings[0].tookNanos != ms || passed[0].ResponseNanos() != ms || passed[0].Node != 2 {
		t.Errorf("%d late, recorded %+v, passed on %+v", log.late, log.pings, passed)
	}
}
