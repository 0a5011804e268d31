package wire

import (
	"fmt"
	"testing"
	"unsafe"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// cannedSource repeats a request for one key.
type cannedSource struct {
	frame []byte
	left  int
}

func newCannedSource(n int) *cannedSource {
	return &cannedSource{resp.AppendCommand(nil, "GET", "key:000000012345"), n}
}

func (c *cannedSource) Next(r *request.Request) bool {
	if c.left == 0 {
		return false
	}
	c.left--
	r.Frame = append(r.Frame[:0], c.frame...)
	return true
}

// countingSink counts answered and failed requests.
type countingSink struct{ answered, failed int }

func (c *countingSink) Record(_ int, r *request.Request) {
	if r.Status == request.OK && r.Done >= r.Written && r.BytesIn == 108 {
		c.answered++
	} else {
		c.failed++
	}
}

// coreRig connects a core to a simulated server without sockets. It measures
// the driver's own cost per request.
type coreRig struct {
	core    *core
	now     int64
	replies []byte
	out     []byte
}

func newCoreRig(pipeline int) *coreRig {
	b := newAddressBook(target{addrs: []string{"10.0.0.1:7000"}})
	return &coreRig{
		core:    newCore(0, target{}, Options{}.withDefaults(), b),
		replies: makeReplies(pipeline),
		out:     make([]byte, 0, gatherBytes),
	}
}

func makeReplies(n int) []byte {
	var replies []byte
	for range n {
		replies = resp.AppendBulk(replies, make([]byte, 100))
	}
	return replies
}

// run executes a phase. In each step, it first passes all replies to the core,
// and then takes all requests, as a real loop does.
func (r *coreRig) run(p phase) {
	c := r.core
	r.now++
	c.begin(p, r.now)
	var answer []*conn
	for c.stage != stageEnded {
		r.now += 1000
		answer = answer[:0]
		for more := true; more; more = c.canIssue() {
			c.turn(r.now)
			for _, k := range c.dial {
				c.connected(k, r.now)
			}
			c.dial = c.dial[:0]
			for _, k := range c.dirty {
				k.dirty = false
				r.out = c.gather(k, r.out[:0], gatherBytes, r.now)
				c.wrote(k, len(r.out), len(r.out), r.now)
				answer = append(answer, k)
			}
			c.dirty = c.dirty[:0]
		}
		r.now += 1000
		for _, k := range answer {
			replies := r.replies[:k.inFlight()*len(r.replies)/p.pipeline]
			c.received(k, replies, r.now)
		}
	}
}

func closedPhase(n, clients, pipeline int, sink request.Sink) phase {
	p := phase{closed: true, conns: clients, pipeline: pipeline, drain: 1, sink: sink}
	for i := range clients {
		own := n / clients
		if i < n%clients {
			own++
		}
		p.streams = append(p.streams, stream{Stream: request.Stream{Source: newCannedSource(own)}, left: 1 << 62})
	}
	return p
}

// BenchmarkCore measures the driver's own cost per request, without system
// calls.
func BenchmarkCore(b *testing.B) {
	for _, pipeline := range []int{1, 16, 64} {
		b.Run(fmt.Sprintf("P%d", pipeline), func(b *testing.B) {
			rig := newCoreRig(pipeline)
			defer rig.core.book.close()
			var sink countingSink
			rig.run(closedPhase(50*pipeline, 50, pipeline, &sink))
			sink = countingSink{}
			b.ReportAllocs()
			b.ResetTimer()
			rig.run(closedPhase(b.N, 50, pipeline, &sink))
			if sink.answered != b.N || sink.failed != 0 {
				b.Fatalf("%d requests answered and %d failed; want all %d answered", sink.answered, sink.failed, b.N)
			}
		})
	}
}

func TestFlightBytesIsTheSizeOfAFlight(t *testing.T) {
	if size := unsafe.Sizeof(flight{}); size != flightBytes {
		t.Errorf("a flight takes %d bytes, flightBytes is %d", size, flightBytes)
	}
}

// TestSteadyStateAllocatesNothing checks that the allocations of a phase do not
// grow with the number of its requests.
func TestSteadyStateAllocatesNothing(t *testing.T) {
	rig := newCoreRig(16)
	defer rig.core.book.close()
	var sink countingSink
	phaseAllocs := func(n int) float64 {
		return testing.AllocsPerRun(5, func() { rig.run(closedPhase(n, 50, 16, &sink)) })
	}
	short, long := phaseAllocs(1000), phaseAllocs(100_000)
	// The count includes the runtime's own goroutines. The least that the driver could add is
	// one allocation for each round of 800 requests, which would be 124.
	const background = 10
	if long > short+background {
		t.Errorf("a phase of 1,000 requests allocates %v times, one of 100,000 %v times", short, long)
	}
	if sink.failed > 0 {
		t.Errorf("%d requests failed, want none", sink.failed)
	}
}
