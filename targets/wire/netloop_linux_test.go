package wire

import (
	"syscall"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// portableByDefault makes the function drive return drivers that use netLoop.
var portableByDefault bool

// TestPortableEngine repeats the driver's tests with netLoop. It leaves out the
// tests in which connections end between phases, because netLoop may detect
// that too late.
func TestPortableEngine(t *testing.T) {
	testkit.LongButRaced(t)
	portableByDefault = true
	defer func() { portableByDefault = false }()
	for _, test := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"ClosedLoop", TestClosedLoopOverSockets},
		{"OpenLoopIsTheSame", TestOpenLoopIsTheSameForAnyNumberOfThreads},
		{"Redirects", TestRedirectsOverSockets},
		{"Misbehaving", TestServersThatMisbehave},
		{"TargetDies", TestATargetThatDiesEndsThePhase},
		{"NobodyListens", TestNobodyListens},
		{"ContextEnds", TestContextEndsAPhase},
		{"LargeValues", TestLargeValuesBothWays},
		{"MixedSizes", TestRepliesOfMixedSizesStayWhole},
		{"Auth", TestAuthOverSockets},
		{"HostNames", TestHostNamesAreResolved},
	} {
		t.Run(test.name, test.run)
	}
}

// countingSocket counts the writes of a directWriter.
type countingSocket struct {
	syscall.RawConn
	writes int
}

func (s *countingSocket) Control(write func(fd uintptr)) error {
	s.writes++
	return s.RawConn.Control(write)
}

// TestPortableLoopWritesShortRequestsItself guards the reported latency, which would include
// the time to wake another goroutine.
func TestPortableLoopWritesShortRequestsItself(t *testing.T) {
	const requests = 20
	frame := resp.AppendCommand(nil, "SET", "k", "v")
	d := drive(t, serveFixed(t, len(frame), []byte("+OK\r\n")), nil, Options{Timeout: testkit.Timeout, Portable: true})
	send := func() {
		streams := []request.Stream{{Source: &cannedSource{frame, requests}}}
		sink, _ := run(t, d, request.Load{Connections: 1, Pipeline: 1, DrainNanos: int64(testkit.Timeout), Streams: streams})
		if got := sink.statuses(); got[request.OK] != requests {
			t.Fatalf("statuses %v, want %d OK", got, requests)
		}
	}
	send() // opens the connection
	loop := d.loops[0].(*netLoop)
	direct := loop.links[loop.number].direct
	counted := &countingSocket{RawConn: direct.raw}
	direct.raw = counted
	send()
	if counted.writes != requests {
		t.Errorf("the loop has written %d of %d requests itself", counted.writes, requests)
	}
}
