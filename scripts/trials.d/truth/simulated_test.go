package truth

import (
	"container/heap"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment/capacity/search"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/targets"
	"slotbench/workloads"
)

// These tests let loadgen's engine, recorder and verdict measure the situations
// of the trial on the simulated clock of a synctest bubble. Only the driver and
// the server are stand-ins.

func TestOpenLoopsOfAllPairs(t *testing.T) {
	testkit.Long(t)
	measureSimulated(t, byOpen, pairCount)
}

func TestClosedLoopsOfAllPairs(t *testing.T) {
	testkit.Long(t)
	measureSimulated(t, byClosed, pairCount)
}

func TestCapacityOfAllPairs(t *testing.T) {
	testkit.Long(t)
	measureSimulated(t, byCapacity, pairCount)
}

func TestComparisonsOfTheFirstDraws(t *testing.T) {
	testkit.Long(t)
	measureSimulated(t, byCompare, outOfDraws)
}

// A loose objective leaves room for a queue that grows for a whole short trial.
func TestCapacityIsNotAboveARateLimit(t *testing.T) {
	testkit.Long(t)
	const limit = 300
	s := &situation{
		instrument: byCapacity, seed: 1, objective: time.Second,
		planted: behaviour{delay: distance, limit: limit}, load: load{clients: 60, poisson: true},
	}
	synctest.Test(t, func(t *testing.T) {
		if found := searchSimulated(t, s, 0).Idle.PerSec; found < 0.95*limit || found > 1.2*limit {
			t.Errorf("short trials found %.0f/s for a server that answers %d/s", found, limit)
		}
	})
}

// measureSimulated measures the draws that a list names, and judges them as the
// trial does.
func measureSimulated(t *testing.T, only string, draws int) {
	const seed = 1
	situations, err := drawAll(seed, only, draws)
	if err != nil {
		t.Fatal(err)
	}
	var all []result
	for _, s := range situations {
		synctest.Test(t, func(t *testing.T) { all = append(all, result{situation: s, reading: readSimulated(t, s)}) })
	}
	if err := printTable(all); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
}

func readSimulated(t *testing.T, s *situation) reading {
	if s.instrument == byCapacity {
		return readCapacity(searchSimulated(t, s, search.HoldTrials*search.DefaultTrial))
	}
	if s.instrument == byCompare {
		return compareSimulated(t, s)
	}
	rec, err := engine.Run(t.Context(), simulatedPlan(t, s))
	if err != nil {
		t.Fatalf("%s: %v", s.name(), err)
	}
	return readRun(rec)
}

// compareSimulated makes the runs of both servers, and compares them.
func compareSimulated(t *testing.T, s *situation) reading {
	sides := []compare.Side{{Name: "A"}, {Name: "B"}}
	for i, planted := range []behaviour{s.base, s.planted} {
		server := &simulated{plant: plant{behaviour: planted}}
		server.plant.delay = max(server.plant.delay, loopback)
		for run := range uint64(compare.MinRuns) {
			one := *s
			one.seed += run
			plan := simulatedPlan(t, &one)
			plan.Warmup = repeatWarmup
			plan.Duration = repeatLength
			plan.Hooks.NewDriver = func(*slot.Topology, engine.Role) (request.Driver, error) { return server, nil }
			rec, err := engine.Run(t.Context(), plan)
			if err != nil {
				t.Fatalf("%s: %v", s.name(), err)
			}
			sides[i].Runs = append(sides[i].Runs, compare.Run{Path: fmt.Sprint(sides[i].Name, run), Record: rec})
		}
	}
	c, err := compare.Compare(sides, compare.Options{Seed: 1})
	if err != nil {
		t.Fatalf("%s: %v", s.name(), err)
	}
	if s.planted.oneStall > 0 {
		gate, _ := compare.ParseGate(stallGate) // a constant that the trial passes to loadgen too
		c.Gates = c.Judge([]compare.Gate{gate})
		s.truth[gateHolds] = yesIf(false)
	}
	r, err := readComparison(c)
	if err != nil {
		t.Fatalf("%s: %v", s.name(), err)
	}
	return r
}

func searchSimulated(t *testing.T, s *situation, hold time.Duration) *results.Capacity {
	session, err := engine.Open(t.Context(), simulatedPlan(t, s), true)
	if err != nil {
		t.Fatalf("%s: %v", s.name(), err)
	}
	defer session.Close(t.Context())
	found, err := search.Find(t.Context(), session, search.Plan{
		Objectives: []search.Objective{{Metric: p99, Limit: s.objective}}, Resolution: search.DefaultResolution,
		Searches: search.DefaultSearches, Trial: search.DefaultTrial, Warmup: search.DefaultTrialWarmup,
		Hold: hold, MaxErrorShare: search.DefaultMaxErrorShare,
	})
	if err != nil {
		t.Fatalf("%s: %v", s.name(), err)
	}
	return found
}

// simulatedPlan returns the plan that loadgen makes of the trial's arguments.
func simulatedPlan(t *testing.T, s *situation) engine.Plan {
	config := engine.DefaultConfig(1)
	config.Connections = s.load.clients
	config.Warmup = warmup
	config.Duration = runLength
	config.Seed = s.seed
	config.Keep = true
	config.Arrival = workloads.Arrival(s.arrival())
	if s.instrument != byCapacity {
		config.Rate = s.load.rate
	}
	if config.Closed() {
		config.Arrival = workloads.Closed
	}
	path := filepath.Join(t.TempDir(), "truth.yaml")
	if err := os.WriteFile(path, []byte(workload), 0o644); err != nil {
		t.Fatal(err)
	}
	spec, err := workloads.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := spec.Compile(workloads.Options{Seed: s.seed, Streams: config.Streams()})
	if err != nil {
		t.Fatal(err)
	}
	server := &simulated{plant: plant{behaviour: s.planted}}
	server.plant.delay = max(server.plant.delay, loopback)
	return engine.Plan{
		Config: config, Name: spec.Name, Target: "simulated", Driver: "simulated", Workload: compiled,
		GivenConnections: true,
		Cluster:          simulatedTarget{},
		Hooks:            engine.Hooks{NewDriver: func(*slot.Topology, engine.Role) (request.Driver, error) { return server, nil }},
	}
}

// simulatedTarget is an attached standalone server that tells nothing of itself.
type simulatedTarget struct{ targets.Cluster }

var simulatedNode = slot.Node{ID: "0", Host: "127.0.0.1", Port: 1} // never contacted; a name would be looked up

func (simulatedTarget) Access() targets.Access { return targets.Access{} }

func (simulatedTarget) Describe(context.Context) (targets.Description, error) {
	return targets.Description{Product: "simulated", Mode: "standalone"}, nil
}

func (simulatedTarget) Topology(context.Context) (*slot.Topology, error) {
	return slot.Even(slot.DefaultCount, []slot.Node{simulatedNode}), nil
}

func (simulatedTarget) Stats(context.Context) ([]serverinfo.Stats, error) {
	return []serverinfo.Stats{{Addr: simulatedNode.Addr()}}, nil
}

func (simulatedTarget) Command(context.Context, int, ...string) (string, error) {
	return "", targets.ErrUnsupported
}

func (simulatedTarget) CountKeys(context.Context, int, []slot.Slot) ([]int64, error) {
	return nil, targets.ErrUnsupported
}

// simulated is a driver with a planted server behind it.
type simulated struct {
	plant   plant
	origin  time.Time // of the plant's clock; zero before the first load
	filling bool      // the load is a preload, which is fast
}

func (*simulated) Workers() int { return 1 }
func (*simulated) Close() error { return nil }

const (
	loopback   = 200 * time.Microsecond // no answer is faster
	retryAfter = 10 * time.Millisecond  // how long a request takes to fail in an outage
)

// answer sets the outcome of a request that was written just now.
func (d *simulated) answer(r *request.Request) {
	r.Status = request.OK
	r.Done = r.Written + int64(time.Millisecond)
	if d.filling {
		return
	}
	now := time.Since(d.origin)
	took := retryAfter
	if !d.plant.broken(now, now) {
		answered, miss := d.plant.serve(now, !r.Write)
		took = answered - now
		if miss {
			r.Status = request.Miss
		}
		if d.plant.fails() {
			r.Status = request.Failed
			r.Err = "ERR"
		}
	}
	if d.plant.broken(now, now+took) {
		r.Status = request.Unknown
		took = max(d.plant.outageAt-now, retryAfter)
	}
	r.Done = r.Written + int64(took)
}

// Run sends a load. Each client has one request under way, and a request that
// is due waits for the next free client.
func (d *simulated) Run(ctx context.Context, l request.Load) (request.Tally, error) {
	start := time.Now()
	d.filling = l.Fills
	if !l.Fills && d.origin.IsZero() {
		d.origin = start
	}
	if l.Began != nil {
		l.Began(start)
	}
	now := func() int64 { return int64(time.Since(start)) }
	var flying flights
	land := func() { // waits for the next answer
		r := heap.Pop(&flying).(*request.Request)
		time.Sleep(time.Duration(r.Done - now()))
		l.Sink.Record(0, r)
	}
	var tally request.Tally
	streams := slices.Clone(l.Streams)
	due := make([]int64, len(streams))
	for i, s := range streams {
		if s.Schedule != nil {
			due[i] = s.Schedule.Next()
		}
	}
	for len(streams) > 0 && ctx.Err() == nil && (l.Requests == 0 || tally.Sent < l.Requests) {
		i := slices.Index(due, slices.Min(due))
		for len(flying) == l.Connections || len(flying) > 0 && flying[0].Done <= due[i] {
			land()
		}
		r := &request.Request{Due: due[i]}
		if streams[i].Schedule == nil {
			r.Due = now()
			due[i] = r.Due
		} else {
			due[i] = streams[i].Schedule.Next()
		}
		if l.Nanos > 0 && r.Due >= l.Nanos || !streams[i].Source.Next(r) {
			streams = slices.Delete(streams, i, i+1)
			due = slices.Delete(due, i, i+1)
			continue
		}
		time.Sleep(time.Duration(r.Due - now()))
		r.Ready = r.Due
		tally.End = r.Due
		if l.Nanos > 0 && now() > l.Nanos+l.DrainNanos {
			r.Status, r.Done = request.Unsent, now()
			l.Sink.Record(0, r)
			continue
		}
		r.Written = max(now(), 1) // 0 would mean never
		d.answer(r)
		r.FirstByte = r.Done
		tally.Sent++
		heap.Push(&flying, r)
	}
	for len(flying) > 0 {
		land()
	}
	tally.DrainEnd = now()
	tally.BusyShare = []float64{0}
	return tally, nil
}

// flights is a heap of requests, the first to be answered first.
type flights []*request.Request

func (f flights) Len() int           { return len(f) }
func (f flights) Less(i, j int) bool { return f[i].Done < f[j].Done }
func (f flights) Swap(i, j int)      { f[i], f[j] = f[j], f[i] }
func (f *flights) Push(r any)        { *f = append(*f, r.(*request.Request)) }

func (f *flights) Pop() any {
	last := (*f)[len(*f)-1]
	*f = (*f)[:len(*f)-1]
	return last
}
