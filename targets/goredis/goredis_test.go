package goredis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis/redistest"
)

func TestMain(m *testing.M) { redistest.Main(m) }

// script is a source that gets its requests from a function. The function gets
// the number of the request, beginning with 1, and returns nil to end the
// stream.
type script struct {
	n    uint64
	make func(i uint64) []string
}

func (s *script) Next(r *request.Request) bool {
	s.n++
	args := s.make(s.n)
	if args == nil {
		return false
	}
	r.Seq, r.Frame = s.n, resp.AppendCommand(r.Frame[:0], args...)
	r.KeyAt = len(resp.AppendBulk(resp.AppendArray(nil, len(args)), args[0]))
	r.KeyAt += len(fmt.Sprintf("$%d\r\n", len(args[1])))
	r.KeyLen = len(args[1])
	if string(r.Key()) != args[1] {
		panic("the test's frame is wrong")
	}
	r.Slot = slot.Of(r.Key())
	return true
}

// every is a schedule with a constant interval between requests.
type every struct{ next, nanos int64 }

func (e *every) Next() int64 {
	due := e.next
	e.next += e.nanos
	return due
}

// outcomeLog is a sink that stores all outcomes.
type outcomeLog struct {
	mu   sync.Mutex
	seen []request.Request
}

func (b *outcomeLog) Record(_ int, r *request.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.seen = append(b.seen, *r)
}

func (b *outcomeLog) count(status request.Status) (n int) {
	for _, r := range b.seen {
		if r.Status == status {
			n++
		}
	}
	return n
}

// checkTimes checks that the timestamps of every outcome are in the right
// order.
func (b *outcomeLog) checkTimes(t testing.TB) {
	t.Helper()
	for _, r := range b.seen {
		if r.Ready < r.Due || r.Done < r.Ready || r.Written != 0 && (r.Written < r.Ready || r.Done < r.Written) || r.FirstByte != 0 {
			t.Fatalf("%v: timestamps out of order: due %d, ready %d, written %d, first byte %d, done %d",
				r.Status, r.Due, r.Ready, r.Written, r.FirstByte, r.Done)
		}
	}
}

func mixed(i uint64) []string {
	key := fmt.Sprintf("key:%d", i%50)
	switch i % 4 {
	case 0:
		return []string{"GET", key}
	case 1:
		return []string{"SET", key, "value"}
	case 2:
		return []string{"GET", "none" + key}
	}
	return []string{"LPUSH", key, "x"} // fails if the key holds a string
}

func closed(connections, pipeline int, requests int64, make func(uint64) []string, b *outcomeLog) request.Load {
	load := request.Load{Connections: connections, Pipeline: pipeline, Requests: requests, DrainNanos: int64(testkit.Timeout), Sink: b}
	for range connections {
		load.Streams = append(load.Streams, request.Stream{Source: &script{make: make}})
	}
	return load
}

func driver(t testing.TB, c targets.Cluster, o Options) *Driver {
	t.Helper()
	topology, err := c.Topology(testkit.Context(t))
	if err != nil {
		t.Fatal(err)
	}
	d, err := New(c.Access(), topology, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}

func TestClosedLoop(t *testing.T) {
	c := redistest.Launch(t, 1)
	d := driver(t, c, Options{})
	for _, pipeline := range []int{0, 1, 7} {
		b := &outcomeLog{}
		tally, err := d.Run(testkit.Context(t), closed(5, pipeline, 1003, mixed, b))
		if err != nil || tally.Aborted != "" || tally.TargetGone || tally.Sent != 1003 {
			t.Fatalf("unexpected result of Run: %+v, %v", tally, err)
		}
		b.checkTimes(t)
		misses, failures := 0, 0
		for _, r := range b.seen {
			switch {
			case r.Status == request.Miss:
				misses++
			case r.Status == request.Failed:
				failures++
				if r.Err != "WRONGTYPE" {
					t.Errorf("a request failed with %q, want WRONGTYPE", r.Err)
				}
			case r.Status != request.OK:
				t.Errorf("unexpected status %v, error %q", r.Status, r.Err)
			case r.Err != "" || r.BytesIn == 0 || r.Redirected():
				t.Errorf("unexpected outcome of a successful request: %+v", r.Outcome)
			}
			if r.Node != 0 {
				t.Errorf("a request went to node %d, want 0", r.Node)
			}
		}
		if len(b.seen) != 1003 || misses < 200 || failures < 100 {
			t.Errorf("got %d requests, %d misses, %d failures; want 1003, at least 200, at least 100", len(b.seen), misses, failures)
		}
	}
}

func TestAnUnpipelinedLoadKeepsOnlyOnePoolOpen(t *testing.T) {
	addr := peer.Start(t)
	server := peer.Dial(t, addr)
	d, err := New(targets.Access{Addrs: []string{addr}}, nil, Options{Unpipelined: true})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for _, phase := range []struct{ pipeline, left int }{{8, 0}, {1, 1}, {8, 0}} {
		if _, err := d.Run(testkit.Context(t), closed(1, phase.pipeline, 16, mixed, &outcomeLog{})); err != nil {
			t.Fatal(err)
		}
		testkit.Until(t, "only the connections of the load are left", func() bool {
			return strings.Count(server.Text("CLIENT", "LIST"), "\n") == 1+phase.left
		})
	}
}

func TestOpenLoop(t *testing.T) {
	c := redistest.Launch(t, 1)
	d := driver(t, c, Options{})
	b := &outcomeLog{}
	load := request.Load{Connections: 4, Pipeline: 1, Nanos: 400e6, DrainNanos: int64(testkit.Timeout), Sink: b}
	for i := range 3 {
		load.Streams = append(load.Streams, request.Stream{Source: &script{make: mixed}, Schedule: &every{int64(i), 1e6}})
	}
	tally, err := d.Run(testkit.Context(t), load)
	if err != nil || len(b.seen) != 1200 || tally.Sent != 1200 || tally.End != 399e6+2 || tally.DrainEnd < tally.End {
		t.Errorf("got %d requests, tally %+v, error %v; want 1200 requests", len(b.seen), tally, err)
	}
	b.checkTimes(t)
	if ended := b.count(request.OK) + b.count(request.Miss) + b.count(request.Failed); ended != 1200 {
		t.Errorf("%d requests were answered, want 1200", ended)
	}
}

// TestRedirectsAreSeen moves slots, which must cause redirects. No request may
// be lost or executed twice.
func TestRedirectsAreSeen(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 3)
	ctx := testkit.Context(t)
	d := driver(t, c, Options{})
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	moves := targets.PlanBetween(topology, []int{0}, []int{len(topology.Nodes) - 1}, 40)
	var keys []string
	for tag := 0; len(keys) < 400; tag++ {
		key := fmt.Sprintf("{%d}", tag)
		if s := slot.Of([]byte(key)); s >= moves[len(moves)-1].Slot && s <= moves[0].Slot {
			for i := range 20 {
				keys = append(keys, fmt.Sprint(key, i))
			}
		}
	}
	for _, pipeline := range []int{1, 8} {
		b := &outcomeLog{}
		load := closed(3, pipeline, 0, nil, b)
		for i := range load.Streams {
			random := rand.New(rand.NewPCG(uint64(i), 1))
			load.Streams[i].Source = &script{make: func(uint64) []string {
				return []string{"INCR", keys[random.IntN(len(keys))]}
			}}
		}
		running, stop := context.WithCancel(ctx)
		ended := make(chan error, 1)
		go func() {
			moved, err := c.Migrate(ctx, moves, targets.Migration{Batch: 1})
			if err == nil && len(moved) != len(moves) {
				err = fmt.Errorf("only %d slots moved", len(moved))
			}
			stop()
			ended <- err
		}()
		tally, err := d.Run(running, load)
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		if err != nil || tally.Aborted != "context canceled" || tally.Sent == 0 {
			t.Errorf("unexpected result of Run: %+v, %v", tally, err)
		}
		b.checkTimes(t)
		redirected := 0
		for _, r := range b.seen {
			if r.Status != request.OK || r.Node < 0 || int(r.Node) >= len(topology.Nodes) {
				t.Errorf("got status %v, error %q at node %d; want OK at a known node", r.Status, r.Err, r.Node)
			}
			if r.Moved+r.Ask > 0 {
				redirected++
			}
		}
		if redirected == 0 {
			t.Error("forty slots moved, and no redirect was seen")
		}
		t.Logf("pipeline %d: %d of %d requests were redirected", pipeline, redirected, len(b.seen))
		for i := range moves { // move the slots back
			moves[i].From, moves[i].To = moves[i].To, moves[i].From
		}
	}
}

func TestTargetGone(t *testing.T) {
	for _, loop := range []string{"open", "closed"} {
		t.Run(loop, func(t *testing.T) {
			c := redistest.Launch(t, 1)
			d := driver(t, c, Options{GoneAfter: 200 * time.Millisecond})
			ctx := testkit.Context(t)
			b := &outcomeLog{}
			killed := make(chan error, 1)
			get := func(i uint64) []string {
				if i == 100 {
					go func() { killed <- c.Signal(ctx, 0, targets.Kill) }()
				}
				return []string{"SET", "key", "value"}
			}
			load := closed(2, 1, 0, get, b)
			if loop == "open" {
				load.Nanos = int64(testkit.Timeout)
				load.Streams = []request.Stream{{Source: &script{make: get}, Schedule: &every{0, 1e5}}}
			} else {
				load.Streams[1].Source = &script{make: func(uint64) []string { return []string{"GET", "key"} }}
			}
			tally, err := d.Run(ctx, load)
			if err := <-killed; err != nil {
				t.Fatal(err)
			}
			if err != nil || !tally.TargetGone || tally.Aborted == "" {
				t.Errorf("unexpected result of Run: %+v, %v", tally, err)
			}
			b.checkTimes(t)
			if b.count(request.OK) < 50 || b.count(request.Failed)+b.count(request.Unknown) == 0 {
				t.Errorf("got %d ok, %d failed, %d unknown; want at least 50 ok, and some failed or unknown", b.count(request.OK), b.count(request.Failed), b.count(request.Unknown))
			}
		})
	}
}

// TestDrainGivesUp uses a server that does not reply while the driver waits for
// the last replies. The phase must still end, and every request that was due
// must have an outcome.
func TestDrainGivesUp(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 1)
	d := driver(t, c, Options{})
	ctx := testkit.Context(t)
	if _, err := d.Run(ctx, closed(3, 1, 30, mixed, &outcomeLog{})); err != nil {
		t.Fatal(err)
	}
	if err := c.Signal(ctx, 0, targets.Pause); err != nil {
		t.Fatal(err)
	}
	b := &outcomeLog{}
	load := request.Load{
		Connections: 3, Nanos: 300e6, DrainNanos: 1e9, Sink: b,
		Streams: []request.Stream{{Source: &script{make: mixed}, Schedule: &every{0, 1e6}}},
	}
	tally, err := d.Run(ctx, load)
	if err != nil || tally.Aborted != "" || tally.TargetGone {
		t.Errorf("unexpected result of Run: %+v, %v", tally, err)
	}
	b.checkTimes(t)
	out := b.count(request.CutOff)
	if len(b.seen) != 300 || out < 1 || out > 3 || out+b.count(request.Unsent) != 300 {
		t.Errorf("got %d requests, %d cut off, %d unsent; want 300, with 1 to 3 cut off and the rest unsent", len(b.seen), out, b.count(request.Unsent))
	}
	if err := c.Signal(ctx, 0, targets.Resume); err != nil {
		t.Fatal(err)
	}
	again := &outcomeLog{}
	if tally, err := d.Run(ctx, closed(2, 1, 100, mixed, again)); err != nil || tally.Sent != 100 {
		t.Errorf("after a phase that was cut off: %+v, %v", tally, err)
	}
}

// TestInterruptShortensTheDrain interrupts a load while the server holds back a reply.
func TestInterruptShortensTheDrain(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 1)
	d := driver(t, c, Options{Timeout: testkit.Timeout})
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	b := &outcomeLog{}
	load := closed(1, 1, 1, func(uint64) []string { return []string{"BLPOP", "empty", "0"} }, b)
	load.DrainNanos = int64(time.Hour)
	ended := make(chan error, 1)
	go func() {
		_, err := d.Run(ctx, load)
		ended <- err
	}()
	testkit.Until(t, "the request waits", func() bool {
		info, _ := c.Command(ctx, 0, "INFO", "clients")
		return strings.Contains(info, "blocked_clients:1")
	})
	interrupt()
	if err := <-ended; err != nil || b.count(request.CutOff) != 1 {
		t.Errorf("%+v, %v; want one request that was cut off", b.seen, err)
	}
}

func TestPasswordAndRefusals(t *testing.T) {
	node := redistest.Start(t, nodes.Options{Password: "secret"}, "--port", "--requirepass", "secret")
	access := targets.Access{Addrs: []string{node.Addr()}, Password: "secret"}
	d, err := New(access, nil, Options{})
	if err != nil {
		t.Fatal(err)
	}
	b := &outcomeLog{}
	if _, err := d.Run(testkit.Context(t), closed(1, 1, 10, mixed, b)); err != nil || b.count(request.Failed) > 5 {
		t.Errorf("%d requests failed, error %v; want at most 5 and no error", b.count(request.Failed), err)
	}
	ok := closed(1, 1, 1, mixed, b)
	for name, spoil := range map[string]func(*request.Load){
		"no streams":                func(l *request.Load) { l.Streams = nil },
		"no sink":                   func(l *request.Load) { l.Sink = nil },
		"no connections":            func(l *request.Load) { l.Connections = 0 },
		"too few streams":           func(l *request.Load) { l.Connections = 2 },
		"negative duration":         func(l *request.Load) { l.Nanos = -1 },
		"deep pipeline":             func(l *request.Load) { l.Pipeline = targets.MaxPipeline + 1 },
		"only one stream scheduled": func(l *request.Load) { l.Streams = append(l.Streams, request.Stream{Schedule: &every{0, 1}}) },
		"incomplete frame":          func(l *request.Load) { l.Streams[0].Source = broken{} },
	} {
		load := ok
		load.Streams = append([]request.Stream(nil), ok.Streams...)
		spoil(&load)
		if _, err := d.Run(testkit.Context(t), load); err == nil {
			t.Errorf("%s: Run accepted the load, want an error", name)
		}
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
	if _, err := d.Run(testkit.Context(t), ok); err == nil {
		t.Error("Run succeeded on a closed driver, want an error")
	}
	if _, err := New(targets.Access{}, nil, Options{}); err == nil {
		t.Error("New succeeded without an address, want an error")
	}
}

// broken is a source whose requests are incomplete.
type broken struct{}

func (broken) Next(r *request.Request) bool {
	r.Frame, r.KeyAt, r.KeyLen = append(r.Frame[:0], "*2\r\n$3\r\nGET\r\n$1\r\n"...), 17, 0
	return true
}

// TestReachMapsAddresses checks that a node whose announced address can't be
// dialled does not count as gone while its mapped address accepts connections.
func TestReachMapsAddresses(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	access := targets.Access{Reach: func(string) string { return listener.Addr().String() }}
	r := &run{driver: &Driver{access: access, seen: []string{"an address without a port"}}}
	if err := r.reach(testkit.Context(t)); err != nil {
		t.Error(err)
	}
}

// A request that has the time in it must be made when it is due, and not one interval earlier.
func TestRequestsWithAClockAreNotMadeAhead(t *testing.T) {
	const interval = 30 * time.Millisecond
	d := driver(t, redistest.Launch(t, 1), Options{})
	b := &outcomeLog{}
	var origin time.Time
	source := &script{make: func(i uint64) []string {
		if early := time.Until(origin.Add(time.Duration(i) * interval)); early > 0 {
			t.Errorf("request %d was made %s before it was due", i, early)
		}
		return []string{"GET", "k"}
	}}
	load := request.Load{Connections: 2, Pipeline: 2, Requests: 3, DrainNanos: int64(testkit.Timeout), Sink: b}
	load.Began = func(at time.Time) { origin = at }
	load.Streams = []request.Stream{{Source: source, Schedule: &every{int64(interval), int64(interval)}, ReadsClock: true}}
	if _, err := d.Run(testkit.Context(t), load); err != nil || b.count(request.Miss) != 3 || origin.IsZero() {
		t.Errorf("got %d replies since %v, and error %v; want 3", b.count(request.Miss), origin, err)
	}
}

// TestEndSetInMidLoad ends loads of an hour when they have begun. The open one's second request is due near its end.
func TestEndSetInMidLoad(t *testing.T) {
	d := driver(t, redistest.Launch(t, 1), Options{})
	for name, schedule := range map[string]request.Schedule{"open": &every{0, int64(59 * time.Minute)}, "closed": nil} {
		end := new(request.End)
		source := &script{make: mixed}
		load := request.Load{
			Streams: []request.Stream{{Source: source, Schedule: schedule}}, Connections: 1, Pipeline: 1,
			Nanos: int64(time.Hour), End: end, Sink: &outcomeLog{}, Began: func(time.Time) { end.Set(50e6) },
		}
		if tally, err := d.Run(testkit.Context(t), load); err != nil || tally.Aborted != "" {
			t.Errorf("%s loop: tally %+v, error %v", name, tally, err)
		}
	}
}
