package server

import (
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/server/internal/command"
)

// loopModel is a model of a server with a processor for each loop. Every connection
// asks for a part of a processor. A loop that is asked for more than it has
// slows its connections down alike.
type loopModel struct {
	governor governor
	loops    int
	active   int
	demand   []float64
	loopOf   []int
	moves    int
	resized  func() // called after the number of active loops has changed; may be nil
}

func newLoopModel(loops int, demand []float64) *loopModel {
	return &loopModel{loops: loops, active: 1, demand: demand, loopOf: make([]int, len(demand))}
}

// asked returns what each loop is asked for, and its number of connections.
func (h *loopModel) asked() (work []float64, counts []int) {
	work, counts = make([]float64, h.loops), make([]int, h.loops)
	for i, at := range h.loopOf {
		work[at] += h.demand[i]
		counts[at]++
	}
	return work, counts
}

// run lets time pass.
func (h *loopModel) run(millis int) {
	for range millis / governMillis {
		work, counts := h.asked()
		loops := make([]usage, h.loops)
		for i := range loops {
			loops[i] = usage{min(1, work[i]), counts[i]}
		}
		d := h.governor.decide(loops, h.active)
		if d.busy == nil {
			continue
		}
		seats := make([]seat, len(h.demand))
		for i, at := range h.loopOf {
			seats[i] = seat{loop: at, work: d.busy[at] * h.demand[i] / max(work[at], 1e-9)}
		}
		resized := d.active != h.active
		h.active = d.active
		if resized {
			deal(seats, h.active)
		} else {
			relieve(seats, h.active)
		}
		for i, s := range seats {
			if s.loop != h.loopOf[i] {
				h.loopOf[i] = s.loop
				h.moves++
			}
		}
		if resized && h.resized != nil {
			h.resized()
		}
	}
}

func equalDemand(connections int, each float64) []float64 {
	return slices.Repeat([]float64{each}, connections)
}

// TestGovernorUsesAllProcessors saturates servers of random sizes, and then
// changes their load at random.
func TestGovernorUsesAllProcessors(t *testing.T) {
	for seed := range uint64(256) {
		random := rand.New(rand.NewPCG(seed, 41))
		cpus := 1 + int(seed%64)
		connections := 1 + random.IntN([]int{8, 70, 200, 1000}[seed/64])
		h := newLoopModel(cpus, equalDemand(connections, 1))
		checkShares := func() {
			_, counts := h.asked()
			if slices.Max(counts) > connections/h.active+1 || slices.ContainsFunc(counts[h.active:], func(n int) bool { return n > 0 }) {
				t.Fatalf("seed %d: %d active loops have the connections %v", seed, h.active, counts)
			}
		}
		h.resized = checkShares
		h.run(2000)
		if _, counts := h.asked(); h.active != min(cpus, connections) || slices.Contains(counts[:h.active], 0) {
			t.Fatalf("seed %d: after 2 s, %d of %d loops are active, with the connections %v", seed, h.active, cpus, counts)
		}
		for range 4 {
			total := random.Float64() * random.Float64() * float64(cpus)
			h.demand = equalDemand(connections, min(1, total/float64(connections)))
			h.run(100 + random.IntN(8000))
			checkShares()
		}
		h.demand = equalDemand(connections, 0)
		h.run(2 * relaxedChecks * governMillis)
		if h.active != 1 {
			t.Fatalf("seed %d: %d loops are active without load", seed, h.active)
		}
	}
}

// TestGovernorBalancesWork gives loops equal numbers of very unequal
// connections. They must end with similar work, and then stay where they are.
func TestGovernorBalancesWork(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 42))
		cpus := 2 + random.IntN(63)
		h := newLoopModel(cpus, make([]float64, cpus*(4+random.IntN(10))))
		h.active, h.governor.least = cpus, cpus
		for i := range h.demand {
			h.loopOf[i] = i % cpus
			h.demand[i] = random.Float64() / 100
			if i%cpus < cpus/2 && i/cpus < 4 { // the heavy ones share half of the loops
				h.demand[i] = 0.2 + random.Float64()/10
			}
		}
		h.run(3000)
		work, _ := h.asked()
		share := lists.SumOf(work, func(w float64) float64 { return w }) / float64(cpus)
		if most := slices.Max(work); most >= 1 || most > max(pressedShare, share+slices.Max(h.demand)) {
			t.Fatalf("seed %d: a loop has the work %.2f, and its share is %.2f", seed, most, share)
		}
		before := h.moves
		h.run(5000)
		if h.moves != before {
			t.Fatalf("seed %d: connections still move under a steady load", seed)
		}
	}
}

func TestGovernorHesitates(t *testing.T) {
	h := newLoopModel(8, equalDemand(10, 1))
	for range 5 {
		h.demand = equalDemand(10, 1)
		h.run((saturatedChecks - 1) * governMillis)
		h.demand = equalDemand(10, 0.05)
		h.run(governMillis)
	}
	if h.active != 1 {
		t.Errorf("short bursts have activated %d loops", h.active)
	}
	h.demand = append(equalDemand(9, 0), 1)
	h.run(10_000)
	if h.active > 2 {
		t.Errorf("one busy connection has activated %d loops", h.active)
	}
}

func TestPinnedConnectionsStay(t *testing.T) {
	for _, plan := range []func([]seat, int){deal, relieve} {
		seats := []seat{{0, 0.5, true}, {0, 0.5, true}, {3, 0.1, true}, {3, 0.1, false}}
		plan(seats, 2)
		if got := lists.Map(seats, func(s seat) int { return s.loop }); !slices.Equal(got, []int{0, 0, 3, 1}) {
			t.Errorf("the connections are on the loops %v", got)
		}
	}
}

// TestLoopsShareConnections changes the number of loops of a real server. One
// connection is blocked meanwhile, and must follow after its reply.
func TestLoopsShareConnections(t *testing.T) {
	const connections = 50
	s := startServer(t, 32, command.Config{})
	s.activate(5)
	clients := make([]*testClient, connections)
	for i := range clients {
		clients[i] = s.connect(t)
	}
	for _, c := range clients {
		c.send("PING\r\n")
		c.expect("+PONG")
	}
	counts := func() []int { return lists.Map(s.loops, func(l *loop) int { return int(l.count.Load()) }) }
	for _, active := range []int{5, 1, 2, 32, 16, 4, 25} {
		s.activate(active)
		if got := counts(); slices.Max(got) > connections/active+1 || slices.Min(got[:active]) < connections/active {
			t.Fatalf("%d active loops have the connections %v", active, got)
		}
	}
	for _, c := range clients[1:] {
		c.send("PING\r\nBLPOP list 0\r\n")
		c.expect("+PONG")
	}
	s.activate(1)
	for range clients[1:] {
		clients[0].send("RPUSH list x\r\n")
		if _, err := clients[0].in.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range clients[1:] {
		c.expect("*2", "$4", "list", "$1", "x")
		c.send("PING\r\n")
		c.expect("+PONG")
	}
	if got := counts(); got[0] != connections {
		t.Errorf("one active loop has the connections %v", got)
	}
}

func TestStopwatchCountsARunningRound(t *testing.T) {
	var w stopwatch
	w.start(0)
	first := w.read(30)
	w.stop(50)
	between := w.read(70)
	w.start(100)
	if got := []int64{first, between, w.read(400)}; !slices.Equal(got, []int64{30, 50, 350}) {
		t.Errorf("the watch shows %v, want 30, 50 and 350", got)
	}
}
