package agentrpc

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
)

// The timeouts of calm are so long that no agent counts as lost, even on a busy
// machine. The timeouts of quick expire soon.
var (
	calm = Pace{
		Beat: 20 * time.Millisecond, Status: 20 * time.Millisecond, Orphan: testkit.Timeout, Lost: 2 * testkit.Timeout, Cleanup: time.Millisecond,
	}
	quick = Pace{
		Beat: 20 * time.Millisecond, Status: 20 * time.Millisecond,
		Orphan: 4 * time.Second, Lost: 5 * time.Second, Cleanup: time.Millisecond, // longer than a stall of the machine
	}
)

// fakeWorker is a Worker without a target. Its phases last until they are
// stopped, if the order is "lasts"; otherwise they end at once.
type fakeWorker struct {
	began     chan time.Time // receives the start of each phase
	ended     chan error     // receives the reason why each phase ended
	abandoned chan string    // receives the changes to undo when Abandon is called
	closed    chan bool
	told      chan string
	locates   atomic.Pointer[func(string) string] // of the latest run
}

func newFakeWorker() *fakeWorker {
	return &fakeWorker{
		began: make(chan time.Time, 9), ended: make(chan error, 9), abandoned: make(chan string, 9),
		closed: make(chan bool, 9), told: make(chan string, 9),
	}
}

func (worker *fakeWorker) Prepare(_ context.Context, setup []byte, index, agents int, locate func(string) string) (Part, error) {
	worker.locates.Store(&locate)
	if string(setup) == "impossible" {
		return nil, errors.New("no such workload")
	}
	return &fakePart{worker, fmt.Sprintf("%d/%d", index, agents)}, nil
}

type fakePart struct {
	*fakeWorker
	name string
}

func (p *fakePart) Begin(order []byte) (PhaseRun, error) {
	return &fakePhaseRun{p, string(order)}, nil
}
func (p *fakePart) Answer(question string) ([]byte, error) {
	return []byte(question + " " + strings.Repeat(p.name, chunkBytes)), nil // too long for a single message
}
func (p *fakePart) Close() error                                      { p.closed <- true; return nil }
func (p *fakePart) Abandon(_ context.Context, changes []byte, _ bool) { p.abandoned <- string(changes) }

type fakePhaseRun struct {
	*fakePart
	order string
}

func (s *fakePhaseRun) Run(ctx context.Context, start time.Time) (request.Tally, error) {
	s.began <- start
	if s.order == "lasts" {
		<-ctx.Done()
		s.ended <- context.Cause(ctx)
	}
	return request.Tally{Sent: 7, End: 5}, nil
}
func (s *fakePhaseRun) Update(status []byte) error { s.told <- string(status); return nil }
func (s *fakePhaseRun) Progress() []byte           { return []byte("news of " + s.name) }
func (s *fakePhaseRun) Report() ([]byte, error)    { return []byte("report of " + s.name), nil }

// fakeTask implements distributed.Task without a load.
type fakeTask struct {
	order   string
	origin  time.Time
	tell    string
	heard   chan int
	reports map[int]string
}

func newFakeTask(order string) *fakeTask {
	return &fakeTask{order: order, heard: make(chan int, 1000), reports: map[int]string{}}
}

func (task *fakeTask) Order() []byte { return []byte(task.order) }
func (task *fakeTask) Begin(at time.Time) time.Time {
	task.origin = at
	return at
}
func (task *fakeTask) Update() []byte {
	if task.tell == "" {
		return nil
	}
	tell := task.tell
	task.tell = ""
	return []byte(tell)
}
func (task *fakeTask) AddProgress(agent int, _ []byte) error {
	select {
	case task.heard <- agent:
	default:
	}
	return nil
}
func (task *fakeTask) AddReport(agent int, report []byte) error {
	task.reports[agent] = string(report)
	return nil
}

// local is the driver for loads that agents can't send; the tests have none.
type local struct{}

func (local) Workers() int                                             { return 1 }
func (local) Run(context.Context, request.Load) (request.Tally, error) { return request.Tally{}, nil }
func (local) Close() error                                             { return nil }

// testGroup holds a coordinator and its agents. Each agent is connected through
// its own proxy.
type testGroup struct {
	group     *Group
	link      *Link
	proxies   []*tcpproxy.Proxy
	connected chan bool // receives a value for each connection to a proxy, unless it is full
	workers   []*fakeWorker
}

// gather starts one agent for each delay. The agent's proxy adds that delay
// to every message.
func gather(t *testing.T, pace Pace, delays ...time.Duration) *testGroup {
	t.Helper()
	return gatherWithToken(t, "", pace, delays...)
}

// gatherWithToken is like gather, but all machines have a token, whose key takes long to derive.
func gatherWithToken(t *testing.T, token string, pace Pace, delays ...time.Duration) *testGroup {
	t.Helper()
	link, err := Open(LinkOptions{Listen: "127.0.0.1:0", Token: token, Pace: pace})
	if err != nil {
		t.Fatal(err)
	}
	f := &testGroup{link: link, connected: make(chan bool, 9)}
	onConnect := func(context.Context, *tcpproxy.Conn) bool {
		select {
		case f.connected <- true:
		default:
		}
		return true
	}
	ctx, stop := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	for i, delay := range delays {
		f.proxies = append(f.proxies, testkit.Proxy(t, link.Addr(), tcpproxy.Options{Delay: delay, OnConnect: onConnect}))
		worker := newFakeWorker()
		f.workers = append(f.workers, worker)
		agent, err := Open(LinkOptions{Join: "nats://" + f.proxies[i].Addr(), Token: token, Pace: pace})
		if err != nil {
			t.Fatal(err)
		}
		info := AgentInfo{ID: fmt.Sprint("id", i), Name: string(rune('a' + i)), Version: "1"}
		serving.Go(func() {
			defer agent.Close()
			if err := Serve(ctx, agent, worker, info, t.Logf); err != nil {
				t.Error(err)
			}
		})
	}
	t.Cleanup(func() {
		stop()
		serving.Wait()
		link.Close()
	})
	f.group, err = Gather(ctx, link, len(delays), "1", func(AgentInfo) error { return nil }, func(int) {})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// drive prepares the agents for a run.
func (f *testGroup) drive(t *testing.T) *Driver {
	t.Helper()
	driver, err := NewDriver(context.Background(), f.group, []byte("setup"), local{})
	if err != nil {
		t.Fatal(err)
	}
	return driver
}

// dismiss ends the run, and releases the agents.
func (f *testGroup) dismiss(t *testing.T, driver *Driver) {
	t.Helper()
	if err := errors.Join(driver.Close(), f.group.Close()); err != nil {
		t.Error(err)
	}
}

// awaitValue returns the next value from a channel. It fails the test if none
// arrives in time.
func awaitValue[T any](t *testing.T, what string, from <-chan T) (got T) {
	t.Helper()
	select {
	case got = <-from:
	case <-time.After(testkit.Timeout):
		t.Fatalf("no %s within %s", what, testkit.Timeout)
	}
	return got
}

func TestAgentsBeginTogether(t *testing.T) {
	t.Parallel()
	f := gather(t, calm, 0, 3*time.Millisecond, 0)
	driver := f.drive(t)
	task := newFakeTask("short")
	tally, err := driver.Share(context.Background(), task)
	if err != nil || tally.Sent != 21 || tally.End != 5 || tally.Aborted != "" {
		t.Errorf("Share returned %+v, %v", tally, err)
	}
	for i, worker := range f.workers {
		// All agents run in this process, so their timestamps can be
		// compared.
		apart := awaitValue(t, "phase", worker.began).Sub(task.origin).Abs()
		if most := time.Duration(driver.clocks[i].used.round); apart > most/2+1 {
			t.Errorf("agent %d begins %s apart from the others, with round trips of %s", i, apart, most)
		}
		if want := fmt.Sprintf("report of %d/3", i); task.reports[i] != want {
			t.Errorf("report = %q, want %q", task.reports[i], want)
		}
	}
	answers, err := driver.Ask(context.Background(), "what?")
	if err != nil || len(answers[2]) != 6+3*chunkBytes || !strings.HasPrefix(string(answers[2]), "what? 2/32/3") {
		t.Errorf("Ask returned a wrong answer (%d bytes) or an error: %v", len(answers[2]), err)
	}
	f.dismiss(t, driver)
	if err := driver.Lost(); err != nil {
		t.Error(err)
	}
	if len(f.workers[0].abandoned) > 0 || len(f.workers[0].closed) != 1 {
		t.Error("a successful run must be closed once and must not be abandoned")
	}
}

// TestLateAnswer checks that an agent is found even if its answers arrive only
// after the coordinator's next call for agents.
func TestLateAnswer(t *testing.T) {
	t.Parallel()
	link, err := Open(LinkOptions{Listen: "127.0.0.1:0", Pace: calm})
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close()
	var last *nats.Msg
	if _, err := link.conn.Subscribe(subjectCall, func(call *nats.Msg) {
		if last != nil {
			_ = last.Respond(pack(&message{AgentInfo: AgentInfo{ID: "far", Version: "1"}}))
		}
		last = call
	}); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithTimeout(context.Background(), testkit.Timeout)
	defer stop()
	found := errors.New("found")
	if _, err := Gather(ctx, link, 1, "1", func(AgentInfo) error { return found }, func(int) {}); !errors.Is(err, found) {
		t.Error(err)
	}
}

func TestProgressAndUpdatesArrive(t *testing.T) {
	t.Parallel()
	f := gather(t, calm, 0, 0)
	driver := f.drive(t)
	ctx, stop := context.WithCancelCause(context.Background())
	task := newFakeTask("lasts")
	task.tell = "a window opens"
	go func() {
		awaitValue(t, "progress message", task.heard)
		for _, worker := range f.workers {
			if got := awaitValue(t, "update", worker.told); got != "a window opens" {
				t.Errorf("the agent received the wrong update: %q", got)
			}
		}
		stop(errors.New("interrupted"))
	}()
	tally, err := driver.Share(ctx, task)
	if err != nil || tally.Aborted != "interrupted" || len(task.reports) != 2 {
		t.Errorf("Share returned %+v, %v, with %d reports; want an interrupted phase with 2 reports", tally, err, len(task.reports))
	}
	f.dismiss(t, driver)
	if err := driver.Lost(); err != nil {
		t.Error(err)
	}
}

// TestCutLink cuts the connection of one agent. This agent must stop by itself,
// and the others must stop when the coordinator notices the loss.
func TestCutLink(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	f := gather(t, quick, 0, 0)
	driver := f.drive(t)
	f.group.SendChanges([]byte("two slots"))
	go func() {
		awaitValue(t, "phase", f.workers[1].began)
		f.proxies[1].Refuse()
	}()
	task := newFakeTask("lasts")
	tally, err := driver.Share(context.Background(), task)
	if err != nil || !strings.Contains(tally.Aborted, "agent b is lost") || len(task.reports) != 1 || tally.Sent != 7 {
		t.Errorf("Share returned %+v, %v, with reports %v; want agent b lost and 1 report", tally, err, task.reports)
	}
	if why := awaitValue(t, "end", f.workers[1].ended); !errors.Is(why, errOrphaned) {
		t.Errorf("the agent stopped because of %v, want errOrphaned", why)
	}
	if changes := awaitValue(t, "call of Abandon", f.workers[1].abandoned); changes != "two slots" {
		t.Errorf("Abandon received the wrong changes: %q", changes)
	}
	if lost := driver.Lost(); lost == nil || driver.Agents()[1].Lost == "" || driver.Agents()[0].Lost != "" {
		t.Errorf("Lost() = %v, Agents() = %+v; want only agent b lost", lost, driver.Agents())
	}
	f.dismiss(t, driver)
}

// TestSilentAgent checks that an agent counts as lost if it is reserved but never
// sends its state.
func TestSilentAgent(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	pace := quick
	pace.Status = time.Hour
	f := gather(t, pace, 0)
	driver := f.drive(t)
	tally, err := driver.Share(context.Background(), newFakeTask("lasts"))
	if err != nil || !strings.Contains(tally.Aborted, "agent a is lost") {
		t.Errorf("Share returned %+v, %v", tally, err)
	}
	f.dismiss(t, driver)
}

// TestStalledLink checks that a short interruption of a connection does no
// harm.
func TestStalledLink(t *testing.T) {
	t.Parallel()
	f := gather(t, calm, 0, 0)
	driver := f.drive(t)
	ctx, stop := context.WithCancelCause(context.Background())
	task := newFakeTask("lasts")
	go func() {
		awaitValue(t, "progress message", task.heard) // all agents have confirmed the start by then
		f.proxies[1].Freeze()
		for range 5 { // meanwhile, the other agent reports its progress five times
			awaitValue(t, "progress message", task.heard)
		}
		f.proxies[1].Thaw()
		stop(errors.New("enough"))
	}()
	tally, err := driver.Share(ctx, task)
	if err != nil || tally.Aborted != "enough" || len(task.reports) != 2 || driver.Lost() != nil {
		t.Errorf("Share returned %+v, %v, with reports %v; Lost() = %v; want 2 reports and no lost agent", tally, err, task.reports, driver.Lost())
	}
	f.dismiss(t, driver)
}

// TestVanishedCoordinator stops the messages of a coordinator. Its agent must
// stop, clean up, and then work for the next coordinator.
func TestVanishedCoordinator(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	f := gather(t, quick, 0)
	driver := f.drive(t)
	f.group.SendChanges([]byte("keys"))
	shared := make(chan error, 1)
	go func() {
		_, err := driver.Share(context.Background(), newFakeTask("lasts"))
		shared <- err
	}()
	awaitValue(t, "phase", f.workers[0].began)
	f.group.end() // the agents receive no more messages, as if the coordinator's process were killed
	if changes := awaitValue(t, "call of Abandon", f.workers[0].abandoned); changes != "keys" {
		t.Errorf("Abandon received the wrong changes: %q", changes)
	}
	awaitValue(t, "end", f.workers[0].closed)
	awaitValue(t, "end of the phase", shared)
	if driver.Lost() == nil {
		t.Error("the coordinator did not notice that its agent had left")
	}
	next, err := Gather(context.Background(), f.link, 1, "1", func(AgentInfo) error { return nil }, func(int) {})
	if err != nil {
		t.Fatal(err)
	}
	if err := next.Close(); err != nil {
		t.Error(err)
	}
}

func TestAgentsAreRefused(t *testing.T) {
	t.Parallel()
	f := gather(t, calm, 0)
	if _, err := NewDriver(context.Background(), f.group, []byte("impossible"), local{}); err == nil || !strings.Contains(err.Error(), "agent a: no such workload") {
		t.Error(err)
	}
	if err := f.group.Close(); err != nil {
		t.Fatal(err)
	}
	_, err := Gather(context.Background(), f.link, 1, "2", func(AgentInfo) error { return nil }, func(int) {})
	if err == nil || !strings.Contains(err.Error(), "agent a has version 1, but this program has 2") {
		t.Error(err)
	}
	_, err = Gather(context.Background(), f.link, 1, "1", func(AgentInfo) error { return errors.New("cannot reach it") }, func(int) {})
	if err == nil || !strings.Contains(err.Error(), "agent a: cannot reach it") {
		t.Error(err)
	}
}

// TestAnAgentOutlivesRefusals connects an agent to a server that expects
// another token, as after a restart with an old configuration. When the right
// server is back, the agent must connect again.
func TestAnAgentOutlivesRefusals(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	f := gatherWithToken(t, rightToken, quick, 0)
	if err := f.group.Close(); err != nil {
		t.Fatal(err)
	}
	other, err := Open(LinkOptions{Listen: "127.0.0.1:0", Token: wrongToken, Pace: quick})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	p := f.proxies[0]
	awaitValue(t, "first connection", f.connected)
	p.SetTarget(other.Addr())
	p.Cut()
	for range 4 { // by default, nats.go gives up after two refusals
		awaitValue(t, "attempt to connect", f.connected)
	}
	p.SetTarget(f.link.Addr())
	p.Cut()
	ctx, stop := context.WithTimeout(context.Background(), testkit.Timeout)
	defer stop()
	again, err := Gather(ctx, f.link, 1, "1", func(AgentInfo) error { return nil }, func(int) {})
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Close(); err != nil {
		t.Error(err)
	}
}

// TestAskWithoutAnAgentEnds checks that ask returns if the connection is
// closed. It must also return if the agent left before it was reserved.
func TestAskWithoutAnAgentEnds(t *testing.T) {
	t.Parallel()
	pace := calm
	pace.Lost = 10 * time.Millisecond
	link, err := Open(LinkOptions{Listen: "127.0.0.1:0", Pace: pace})
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close()
	m := &member{group: &Group{link: link}, info: AgentInfo{ID: "left", Name: "a"}, last: time.Now()}
	if _, err := m.ask(context.Background(), message{Kind: kindClaim}, nil); err == nil || !strings.Contains(err.Error(), "agent a is lost") {
		t.Errorf("ask after the agent left: got %v, want an error that it is lost", err)
	}
	link.conn.Close()
	m.lost, m.last = nil, time.Now().Add(time.Hour)
	if _, err := m.ask(context.Background(), message{Kind: kindClaim}, nil); !errors.Is(err, nats.ErrConnectionClosed) {
		t.Errorf("ask on a closed link: got %v, want ErrConnectionClosed", err)
	}
}

// TestClock checks the estimated offset of a clock. Its error must be at most
// half of the shortest round trip.
func TestClock(t *testing.T) {
	const ahead = int64(200 * time.Millisecond)
	now := time.Now()
	var c clock
	for _, trip := range []struct{ there, back int64 }{{9000, 1000}, {50, 70}, {100, 90000}} {
		c.add(newReading(now, 1000, 1000+trip.there+ahead, 1000+trip.there+trip.back))
	}
	best, _ := c.best()
	if best.round != 120 || best.offset-ahead < -60 || best.offset-ahead > 60 {
		t.Errorf("best reading = %+v, want a round trip of 120 ns and an error of at most 60 ns", best)
	}
	c.add(newReading(now.Add(maxReadingAge), 0, 0, 500))
	if best, _ := c.best(); best.round != 500 {
		t.Errorf("an expired reading is still used: %+v", best)
	}
}
