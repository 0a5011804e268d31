package engine

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/redis/serverinfo"

	"slotbench/internal/load/request"
	"slotbench/results"
	"slotbench/workloads"
)

// phasedPlan returns a plan with the given phases, for a fake cluster.
func phasedPlan(t *testing.T, texts ...string) (*Plan, *fake.Driver) {
	t.Helper()
	plan, d := fakePlan(t, fake.NewCluster(3, true))
	for _, text := range texts {
		phase, err := workloads.ParsePhase(text)
		if err != nil {
			t.Fatal(err)
		}
		plan.Phases = append(plan.Phases, phase)
	}
	plan.Phases = workloads.NamePhases(plan.Phases)
	plan.Duration, plan.Migrate, plan.Rate = MeasuredDuration(plan.Phases), 0, 1
	if workloads.NeedsCapacity(plan.Phases) {
		plan.Rate = RateProbe
	}
	return plan, d
}

func TestPhasedRun(t *testing.T) { synctest.Test(t, testPhasedRun) }

func testPhasedRun(t *testing.T) {
	plan, d := phasedPlan(t, "load,rate=20k", "warmup,for=100ms,rate=500", "steady,for=400ms,rate=400", "ramp,for=300ms,from=0,to=5%", "burst,for=300ms,rate=0,peak=600,every=100ms,length=50ms")
	var nanos []int64
	d.Begins = func(load request.Load) { nanos = append(nanos, load.Nanos) }
	rec, err := Run(context.Background(), *plan)
	if err != nil {
		t.Fatal(err)
	}
	if want := []int64{0, 0, 31.25e6, 0, 218.75e6, 100e6, 400e6, 300e6, 300e6}; len(nanos) != len(want) {
		t.Fatalf("loads of %v ns, want preload, opening, half of the connections, opening, probe, warm-up and phases: %v", nanos, want)
	}
	if len(rec.Phases) != 3 {
		t.Fatalf("got %d phases; want 3", len(rec.Phases))
	}
	end, requests := 0.0, int64(0)
	for i, want := range []struct {
		name, kind string
		perSec     float64
	}{{"steady", "steady", 400}, {"ramp", "ramp", 0.025 * rec.Probe.OpsPerSec}, {"burst", "burst", 300}} {
		p := rec.Phases[i]
		if p.Name != want.name || p.Kind != want.kind || p.TargetPerSec < want.perSec*0.999 || p.TargetPerSec > want.perSec*1.001 {
			t.Errorf("phase %d: %s (%s) at %v/s, want %+v", i, p.Name, p.Kind, p.TargetPerSec, want)
		}
		if p.StartSeconds < end || p.EndSeconds <= p.StartSeconds {
			t.Errorf("phase %d runs from %v to %v s; want a nonempty span after the previous phase's end at %v s", i, p.StartSeconds, p.EndSeconds, end)
		}
		if p.Totals.Requests == 0 || p.Offered != p.Totals.Requests || p.Totals.ResponseHDR == "" && p.Totals.Succeeded > 0 {
			t.Errorf("phase %d: %d offered, %+v", i, p.Offered, p.Totals)
		}
		end, requests = p.EndSeconds, requests+p.Totals.Requests
	}
	if requests != rec.Totals.Requests {
		t.Errorf("the phases add up to %d requests; want the run's total of %d", requests, rec.Totals.Requests)
	}
}

// ownCluster gives its nodes the pid of this process, so that no route to their addresses is looked up.
type ownCluster struct{ *fake.Cluster }

func (c ownCluster) Stats(ctx context.Context) ([]serverinfo.Stats, error) {
	stats, err := c.Cluster.Stats(ctx)
	for i := range stats {
		stats[i].PID = os.Getpid()
	}
	return stats, err
}

// TestNoiseKeepsItsTimeAcrossPhases uses a watch that lasts from a second before the
// first phase until the end of the last. It must know of that time, and of no other.
func TestNoiseKeepsItsTimeAcrossPhases(t *testing.T) {
	synctest.Test(t, testNoiseKeepsItsTimeAcrossPhases)
}

func testNoiseKeepsItsTimeAcrossPhases(t *testing.T) {
	plan, d := phasedPlan(t, "steady,for=1s,rate=100", "steady,for=2s,rate=50")
	plan.Cluster = ownCluster{d.Cluster}
	var watch *machine.Watch
	plan.Hooks.WatchNoise = func(o machine.WatchOptions) *machine.Watch {
		o.JitterProbes = false // they sleep on the real clock
		watch = machine.StartWatch(o)
		time.Sleep(time.Second)
		return watch
	}
	rec, err := Run(context.Background(), *plan)
	if err != nil {
		t.Fatal(err)
	}
	if watch == nil {
		t.Skip("this system has no watch for noise")
	}
	for _, in := range rec.Intervals {
		if in.Noise == nil {
			t.Errorf("the noise of the interval at %g s is unknown", in.AtSeconds)
		}
	}
	for atSeconds, want := range map[float64]bool{-1.1: false, -0.9: true, 2.9: true, 3.1: false} {
		moment := []results.Interval{{AtSeconds: atSeconds, Seconds: 0.01}}
		if watch.Fill(moment); (moment[0].Noise != nil) != want {
			t.Errorf("the noise at %g s is known: %t, want %t", atSeconds, !want, want)
		}
	}
}

// TestPhaseBacklogDoesNotCarryOver checks that unfinished requests of one phase
// do not delay the requests of the next phase.
func TestPhaseBacklogDoesNotCarryOver(t *testing.T) {
	synctest.Test(t, testPhaseBacklogDoesNotCarryOver)
}

func testPhaseBacklogDoesNotCarryOver(t *testing.T) {
	plan, d := phasedPlan(t, "warmup,for=50ms,rate=20k", "steady,for=300ms,rate=100")
	plan.Interval = 20 * time.Millisecond
	d.Service = time.Millisecond // the warm-up sends twenty times as many requests as the cluster can serve
	rec, err := Run(context.Background(), *plan)
	if err != nil {
		t.Fatal(err)
	}
	if first := rec.Phases[0]; first.StartSeconds != 0 || rec.Intervals[0].AtSeconds < 0 {
		t.Errorf("the phase begins at %v s, its first interval at %v s", first.StartSeconds, rec.Intervals[0].AtSeconds)
	}
	if late := rec.Phases[0].Totals.Response.Min; late > 500_000 {
		t.Errorf("the shortest response time is %.0f µs; it must not include the warm-up's backlog", late)
	}
}

// sentBy returns a digest for each stream of a plan with the given phases. The
// digest covers the stream's requests and the times when they were due.
func sentBy(t *testing.T, seed uint64, texts ...string) map[int32][32]byte {
	t.Helper()
	plan, _ := phasedPlan(t, texts...)
	spec, err := workloads.Load("mixed")
	if err != nil {
		t.Fatal(err)
	}
	if plan.Workload, err = spec.Compile(workloads.Options{Seed: seed, Keys: 2000}); err != nil {
		t.Fatal(err)
	}
	e := &engine{Plan: *plan, shape: shapeOf(&plan.Config), rec: &results.Record{}, workload: plan.Workload, streamMaker: streamspec.NewMaker(plan.Workload, 0, 0)}
	profiles, err := e.profiles(plan.measuredPhases())
	if err != nil {
		t.Fatal(err)
	}
	digests := map[int32][32]byte{}
	set := e.newSet()
	for number, profile := range profiles {
		load := e.phaseLoad(0, set, plan.measuredPhases()[number], profile, number)
		for i, s := range load.Streams {
			hash := sha256.New()
			before := digests[int32(i)]
			hash.Write(before[:])
			var r request.Request
			for due := s.Schedule.Next(); due < load.Nanos; due = s.Schedule.Next() {
				s.Source.Next(&r)
				var at [8]byte
				binary.LittleEndian.PutUint64(at[:], uint64(due))
				hash.Write(at[:])
				hash.Write(r.Frame)
			}
			digests[int32(i)] = [32]byte(hash.Sum(nil))
		}
	}
	return digests
}

// TestPhasesAreSeeded checks that the requests of each stream, and the times
// when they are due, depend only on the seed.
func TestPhasesAreSeeded(t *testing.T) {
	texts := []string{"ramp,for=2s,from=0,to=9k", "sine,for=2s,rate=5k,swing=5k,period=700ms"}
	one, again, other := sentBy(t, 1, texts...), sentBy(t, 1, texts...), sentBy(t, 2, texts...)
	for stream, digest := range one {
		if again[stream] != digest {
			t.Errorf("stream %d sent different requests with the same seed", stream)
		}
		if other[stream] == digest {
			t.Errorf("stream %d sent the same requests with a different seed", stream)
		}
	}
}

func TestPhasesThatContradictThePlan(t *testing.T) {
	for want, change := range map[string]func(*Plan){
		"closed loop":      func(p *Plan) { p.Rate, p.Arrival = 0, workloads.Closed },
		"leave out --rate": func(p *Plan) { p.Phases[0].Rate = "5%" },
		"--requests":       func(p *Plan) { p.Requests = 5 },
		"--duration":       func(p *Plan) { p.Duration = time.Hour },
		"is missing":       func(p *Plan) { p.Phases[0].Rate = "" },
	} {
		plan, _ := phasedPlan(t, "steady,for=1s,rate=9")
		change(plan)
		if _, err := Run(context.Background(), *plan); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestAPhaseLastsItsPlannedLength(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan, _ := phasedPlan(t, "ramp,for=20s,from=4,to=0", "steady,for=3s,rate=1")
		rec, err := Run(context.Background(), *plan)
		if err != nil {
			t.Fatal(err)
		}
		for i, seconds := range []float64{20, 3} {
			if totals := rec.Phases[i].Totals; totals.Requests == 0 || totals.OpsPerSec != float64(totals.Requests)/seconds {
				t.Errorf("phase %d: %d requests in %g s gave %g ops/s", i+1, totals.Requests, seconds, totals.OpsPerSec)
			}
		}
		if start := rec.Phases[1].StartSeconds; start < 20 {
			t.Errorf("the second phase began after %g s", start)
		}
	})
}

func TestAnInterruptedRunHasTheTargetRatesOfItsMeasuredPart(t *testing.T) {
	// The interruption comes 4 s into the second phase, after 2 s at 400 ops/s.
	for _, c := range []struct {
		phase      string
		mean, high float64
	}{
		{phase: "steady,for=60s,rate=100", mean: 100, high: 100},
		{phase: "ramp,for=60s,from=100,to=6100", mean: 300, high: 500},
		{phase: "burst,for=60s,rate=100,peak=5000,every=30s,length=10s", mean: 100, high: 100},
		{phase: "sine,for=64s,rate=300,swing=200,period=8s", mean: 300 + 200*2/math.Pi, high: 500},
	} {
		synctest.Test(t, func(t *testing.T) {
			plan, d := phasedPlan(t, "steady,for=2s,rate=400", c.phase, "steady,for=9s,rate=9000")
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			d.Begins = func(load request.Load) {
				if load.Nanos >= int64(time.Minute) {
					time.AfterFunc(4*time.Second, interrupt)
				}
			}
			rec := mustRun(t, ctx, plan)
			near := func(got, want float64) bool { return math.Abs(got/want-1) < 0.01 }
			if last := rec.Phases[len(rec.Phases)-1]; !near(last.TargetPerSec, c.mean) || !near(last.HighPerSec, c.high) {
				t.Errorf("%s: a target of %g ops/s, at most %g; want %g and %g", c.phase, last.TargetPerSec, last.HighPerSec, c.mean, c.high)
			}
			if want := (2*400 + 4*c.mean) / 6; !near(rec.Pacing.OfferedPerSec, want) {
				t.Errorf("%s: the run has a target of %g ops/s; want %g", c.phase, rec.Pacing.OfferedPerSec, want)
			}
		})
	}
}
