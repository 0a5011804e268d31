package wire

import (
	"testing"

	"slotbench/internal/load/request"
)

// intermittent is a source that has requests only some of the time. Request i
// is ready at readyAt[i]. Until then, the source must be polled again.
type intermittent struct {
	keySource
	now      *int64
	readyAt  []int64 // by request
	dues     []int64 // due times; nil: closed loop
	promised bool
	asked    int
	next     int64
}

func (f *intermittent) has() bool { return f.made < f.n && *f.now >= f.readyAt[f.made] }

func (f *intermittent) Next(r *request.Request) bool {
	if f.made == f.n {
		return false
	}
	if !f.has() || f.dues != nil && !f.promised {
		f.asked++
		r.Frame = r.Frame[:0]
		return true
	}
	f.promised = false
	return f.keySource.Next(r)
}

// intermittentTimes is the schedule of an intermittent source.
type intermittentTimes struct{ *intermittent }

func (f intermittentTimes) Next() int64 {
	if f.made == f.n {
		return f.next
	}
	if f.promised = f.has(); f.promised {
		return f.dues[f.made]
	}
	f.next += milli
	return f.next
}

// TestLateSource uses a source whose request is ready too late. The request
// must keep its due time, so that the delay counts as the load generator's lag.
func TestLateSource(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	source := &intermittent{keySource: keySource{prefix: "k", n: 3}, now: &s.now,
		readyAt: []int64{0, 50 * milli, 50 * milli}, dues: []int64{milli, 10 * milli, 90 * milli}}
	s.begin(request.Load{Connections: 2, Pipeline: 1, Streams: []request.Stream{{Source: source, Schedule: intermittentTimes{source}}}})
	s.run()
	if len(s.ended) != 3 {
		t.Fatalf("%d requests ended, want 3", len(s.ended))
	}
	for i, late := range []int64{0, 40 * milli, 0} {
		r := &s.ended[i]
		if r.Due != source.dues[i] || r.Ready-r.Due < late || r.Ready-r.Due > late+2*milli || r.Status != request.OK {
			t.Errorf("request %d: due %d, ready %d: want it late by %d", i, r.Due, r.Ready, late)
		}
	}
	if source.asked == 0 || source.asked > 200 {
		t.Errorf("the source was polled %d times with no request ready, want 1 to 200", source.asked)
	}
}

// TestClientWithoutRequests uses a closed loop in which one client's source has
// no request ready. The other clients must continue. The client's wait must not
// count as response time.
func TestClientWithoutRequests(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	s.serve = func(*conn, []string) (string, int64) { return "+OK\r\n", s.now + milli }
	starved := &intermittent{keySource: keySource{stream: 1, prefix: "h", n: 2}, now: &s.now, readyAt: []int64{0, 100 * milli}}
	s.begin(request.Load{Connections: 2, Pipeline: 4, Streams: []request.Stream{
		{Source: &keySource{prefix: "k", n: 400}}, {Source: starved},
	}})
	s.run()
	if len(s.ended) != 402 {
		t.Fatalf("%d requests ended, want 402", len(s.ended))
	}
	for i := range s.ended {
		if r := &s.ended[i]; r.ResponseNanos() > 5*milli {
			t.Errorf("request %d of stream %d took %d µs, want at most 5000", r.Seq, r.Stream, r.ResponseNanos()/micro)
		}
	}
	if starved.asked == 0 || starved.asked > 1000 {
		t.Errorf("the source was polled %d times with no request ready, want 1 to 1000", starved.asked)
	}
}
