package engine

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// tracePlan returns a plan that replays a trace on an attached fake cluster.
func tracePlan(t *testing.T, trace string, change func(*replay.Options)) (*Plan, *fake.Cluster) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "t.csv")
	if err := os.WriteFile(path, []byte(trace), 0o600); err != nil {
		t.Fatal(err)
	}
	c := fake.NewCluster(3, false)
	plan, _ := fakePlan(t, c)
	options := replay.Options{Files: []string{path}, Speed: 10, Prefix: plan.Prefix, Seed: 1}
	if change != nil {
		change(&options)
	}
	spec := workloads.Spec{
		Name: "replay", Keys: 1, StartEmpty: true,
		Families: []workloads.Family{{Name: "trace", Key: "t:%d"}}, Operations: []workloads.Mix{{Command: "GET"}},
	}
	var err error
	if plan.Workload, err = spec.Compile(workloads.Options{}); err != nil {
		t.Fatal(err)
	}
	plan.Replay, plan.SelfTimed = &Replay{Options: options}, true
	plan.Rate, plan.Duration, plan.Warmup, plan.Migrate = 1, 0, 0, 0
	if options.Speed == 0 {
		plan.Rate, plan.Arrival = 0, workloads.Closed
	}
	return plan, c
}

func traceText() string {
	var b bytes.Buffer
	for i := range 400 {
		fmt.Fprintf(&b, "%d,k%d,3,30,1,%s,0\n", i/200, i%40, []string{"get", "set", "delete", "gets"}[i%4])
	}
	return b.String()
}

func TestReplayRun(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, speed := range []float64{10, 0} {
		plan, c := tracePlan(t, traceText(), func(o *replay.Options) { o.Speed = speed })
		rec, err := Run(context.Background(), *plan)
		if err != nil {
			t.Fatal(err)
		}
		if rec.Partial != "" || rec.Totals.Requests != 400 || rec.Totals.Errors != 0 || rec.Totals.Misses == 0 {
			t.Errorf("speed %g: partial %q, %+v", speed, rec.Partial, rec.Totals)
		}
		counts := map[string]int64{}
		for _, op := range rec.Operations {
			counts[op.Name] = op.Requests
		}
		if fmt.Sprint(counts) != "map[delete:100 get:100 gets:100 set:100]" || len(rec.Phases[0].Operations) != 4 {
			t.Errorf("speed %g: operations %v, in the phase %v", speed, counts, rec.Phases[0].Operations)
		}
		if r := rec.Replay; r == nil || r.Read != 400 || r.Requests != 400 || !r.Whole || r.Format != replay.Twitter || r.SpanSeconds != 1 {
			t.Errorf("speed %g: %+v", speed, r)
		}
		if (rec.Pacing != nil) != (speed > 0) || len(rec.Phases) != 1 || rec.Phases[0].Kind != phaseTrace {
			t.Errorf("speed %g: pacing %+v, phases %+v", speed, rec.Pacing, rec.Phases)
		}
		if rec.Certificate != nil {
			t.Errorf("speed %g: got certificate %+v, want none for a trace", speed, rec.Certificate)
		}
		if c.Keys() != 0 {
			t.Errorf("speed %g: %d keys remain on the target", speed, c.Keys())
		}
	}
}

func TestReplayOfABadTrace(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	plan, c := tracePlan(t, traceText()+strings.Repeat("bad\n", 9), func(o *replay.Options) { o.MaxBad = 5 })
	rec, err := Run(context.Background(), *plan)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(rec.Partial, "more than 5 bad lines") || rec.Totals.Requests != 400 || rec.Replay.Whole || rec.Replay.BadLines != 6 {
		t.Errorf("partial %q, %d requests, %+v", rec.Partial, rec.Totals.Requests, rec.Replay)
	}
	if c.Keys() != 0 {
		t.Errorf("%d keys remain on the target", c.Keys())
	}
	plan, _ = tracePlan(t, "", nil)
	if rec, err = Run(context.Background(), *plan); err != nil || rec.Verdict.Status != results.Errors || rec.Partial == "" {
		t.Errorf("empty trace: got error %v, verdict %+v, partial %q; want a partial record with the verdict errors", err, rec.Verdict, rec.Partial)
	}
}

func TestReplayRefusesOtherTimes(t *testing.T) {
	for _, change := range []func(*Plan){
		func(p *Plan) { p.Warmup = 1 }, func(p *Plan) { p.Requests = 5 }, func(p *Plan) { p.Rate = RateProbe },
	} {
		plan, _ := tracePlan(t, traceText(), nil)
		change(plan)
		if _, err := Run(context.Background(), *plan); err == nil || !strings.Contains(err.Error(), "its own times") {
			t.Errorf("got %v, want an error that the trace has its own times", err)
		}
	}
}

// TestReplayNotesAnEmptyCache checks that the record contains a note if a trace
// reads from an empty cache. If the replay fills the cache, there must be no
// note.
func TestReplayNotesAnEmptyCache(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	text := strings.ReplaceAll(strings.ReplaceAll(traceText(), "set", "get"), "delete", "get")
	for _, fill := range []bool{false, true} {
		plan, _ := tracePlan(t, text, func(o *replay.Options) { o.Speed, o.Fill = 0, fill })
		rec, err := Run(context.Background(), *plan)
		if err != nil {
			t.Fatal(err)
		}
		told := slices.Contains(rec.Notices.Codes(), "trace_cold_start")
		if told == fill {
			t.Errorf("fill %t: got checks %+v, want a note about the empty cache only without fill", fill, rec.Notices)
		}
	}
}

// The fake cluster takes far longer for the starting state than the first estimate.
func TestATrialBeginsWhenItsTTLsExpectIt(t *testing.T) {
	var log strings.Builder
	for i := range 200 {
		fmt.Fprintf(&log, "%d.%02d0000 [0 a:1] \"SET\" \"k\" \"v\" \"EX\" \"1\"\n", 1+i/100, i%100)
	}
	synctest.Test(t, func(t *testing.T) {
		plan, _ := tracePlan(t, log.String(), func(o *replay.Options) {
			o.Speed = 1
			o.Survey, _ = replay.NewSurvey(t.Context(), *o)
		})
		s, err := Open(t.Context(), *plan, true)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close(t.Context())
		r := s.e.traffic.(*replayed)
		if err := r.readLoop(t.Context()); err != nil {
			t.Fatal(err)
		}
		load, end, err := r.startCopies(t.Context(), r.loop.AtRate(4000, 0, time.Second, replay.Room{Bytes: 1e9}))
		if err != nil {
			t.Fatal(err)
		}
		defer end()
		if late := load.Start.Sub(time.Unix(0, r.trace.Options().StartNanos)); late.Abs() > time.Millisecond || r.preparedIn < 2*readerLead {
			t.Errorf("the load is %s late, after a preparation of %s", late, r.preparedIn)
		}
	})
}

// patientDriver fails a load that gives up its last requests before they time out.
type patientDriver struct{ request.Driver }

func (d patientDriver) Run(ctx context.Context, load request.Load) (request.Tally, error) {
	if load.DrainNanos < int64(DefaultTimeout) {
		return request.Tally{}, fmt.Errorf("a drain of %d ns", load.DrainNanos)
	}
	return d.Driver.Run(ctx, load)
}

func TestTheKeysOfALogWaitForASlowServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan, _ := tracePlan(t, "1.000000 [0 a:1] \"SET\" \"k\" \"v\"\n", func(o *replay.Options) { o.Survey, _ = replay.NewSurvey(t.Context(), *o) })
		s, err := Open(t.Context(), *plan, true)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close(t.Context())
		s.e.Hooks.NewDriver = func(topology *slot.Topology, role Role) (request.Driver, error) {
			d, err := plan.Hooks.NewDriver(topology, role)
			return patientDriver{d}, err
		}
		if err := s.e.traffic.(*replayed).removeLogKeys(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
