package versus

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/interleave"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/workloads"
)

func TestLengthened(t *testing.T) {
	const ms, s = time.Millisecond, time.Second
	for name, c := range map[string]struct {
		length, needs, stall, left time.Duration
		want                       time.Duration
		whole                      bool
	}{
		"as long as needed":         {length: 10 * ms, needs: 243 * ms, want: 240 * ms},
		"at least twice as long":    {length: 100 * ms, needs: 120 * ms, want: 200 * ms},
		"too long for turns":        {length: 300 * ms, needs: 310 * ms, want: 2 * s, whole: true},
		"the time that is left":     {length: 10 * ms, needs: interleave.Endless, left: 48 * s, want: 4 * s, whole: true},
		"no time is left":           {length: 10 * ms, needs: interleave.Endless, left: -s, want: 2 * s, whole: true},
		"several stalls":            {length: 10 * ms, needs: 8 * s, stall: 400 * ms, want: 3 * s, whole: true},
		"a very long stall":         {length: 10 * ms, needs: 80 * s, stall: 4 * s, want: 5 * s, whole: true},
		"no longer than a turn may": {length: 10 * ms, needs: interleave.Endless, left: time.Hour, want: interleave.MaxLength, whole: true},
	} {
		plan := interleave.Plan{Sides: []string{"a", "b"}, Length: c.length, Measured: StartLength}
		got := lengthened(plan, &interleave.TooShort{Side: 1, Reason: "stalls", Needs: c.needs, Stall: c.stall}, c.left)
		measured, remedy := plan.Measured, "longer turns (time slices of "
		if c.whole {
			measured, remedy = c.want, "whole runs of "
		}
		if got.Length != c.want || got.Measured != measured || !strings.Contains(got.Why, "for b, which stalls: using "+remedy+c.want.String()) {
			t.Errorf("%s: %+v, want %s%s", name, got, remedy, c.want)
		}
	}
}

// TestDropRuns checks that nothing remains of dropped runs for a later
// comparison of the folder, except what is left to undo on a target.
func TestDropRuns(t *testing.T) {
	s := &series{Experiment: &Experiment{}, runner: &experiment.Runner{Folder: t.TempDir()}, sides: make([]compare.Side, 2), order: order{Sides: make([]orderSide, 2)}}
	for _, file := range []string{"001-a/" + results.RunFile, "002-b/" + results.RunFile, "002-b/undo"} {
		path := filepath.Join(s.runner.Folder, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	spec, err := workloads.Load("uniform")
	if err != nil {
		t.Fatal(err)
	}
	setup := &run.Setup{}
	if setup.Plan.Workload, err = spec.Compile(workloads.Options{}); err != nil {
		t.Fatal(err)
	}
	s.Sides = []*Side{{}, {}}
	s.setups = []*run.Setup{setup, setup}
	for side, name := range []string{"001-a", "002-b"} {
		if err := s.keep(t.Context(), side, name, &results.Record{Verdict: results.Verdict{Status: results.Errors}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.dropRuns(); err != nil {
		t.Fatal(err)
	}
	if len(s.sides[0].Runs)+len(s.sides[1].Runs) > 0 || s.partial > 0 {
		t.Errorf("sides %+v, %d of their runs partial", s.sides, s.partial)
	}
	if written, err := os.ReadFile(filepath.Join(s.runner.Folder, OrderFile)); err != nil || strings.Contains(string(written), "00") {
		t.Errorf("%s still lists runs: %s, %v", OrderFile, written, err)
	}
	for file, want := range map[string]bool{"001-a": false, "002-b/" + results.RunFile: false, "002-b/undo": true} {
		if _, err := os.Stat(filepath.Join(s.runner.Folder, file)); (err == nil) != want {
			t.Errorf("%s exists: %v, want %v", file, err == nil, want)
		}
	}
}
