package rundir

import (
	"errors"
	"path/filepath"
	"testing"

	"slotbench/results"
)

func TestRateOfOlderComparisons(t *testing.T) {
	for order, want := range map[string]bool{`{"sides":[{"capacity_per_sec":900}]}`: true, `{"sides":[{}]}`: false, ``: false} {
		dir := t.TempDir()
		run := filepath.Join(dir, "001-A")
		record := &results.Record{Schema: results.Schema, Config: results.Config{RateFrom: "given", RatePerSec: 450}}
		if err := errors.Join(results.WriteRun(run, record), results.WriteFile(filepath.Join(dir, OrderFile), []byte(order))); err != nil {
			t.Fatal(err)
		}
		runs, err := ReadRuns([]string{run, filepath.Join(run, results.RunFile)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range runs {
			if got := r.Record.Config.RateChosen; got != want {
				t.Errorf("%s with the order %q: RateChosen is %t", r.Path, order, got)
			}
		}
	}
}
