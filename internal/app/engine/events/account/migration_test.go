package account

import (
	"reflect"
	"testing"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/pauses"
	"slotbench/results"
	"slotbench/targets"
)

func TestMigrationTime(t *testing.T) {
	at := func(second int64) targets.Moved {
		return targets.Moved{Started: time.Unix(second, 0), Took: 5 * time.Second, Checking: 2 * time.Second}
	}
	passes := [][]targets.Moved{{at(20), at(10), at(10), at(21)}}
	if got := passSeconds(&StepFacts{Step: &plan.Step{MovesBy: targets.Atomic}}, passes); got != 7 {
		t.Errorf("atomic: got %v s, want 3 s for the group and 4 s for the two that overlap", got)
	}
	if got := passSeconds(&StepFacts{Step: &plan.Step{MovesBy: targets.KeyByKey}}, passes); got != 16 {
		t.Errorf("key by key: got %v s, want the 16 s from the first opening to the last handover", got)
	}
}

// TestMovePhases checks two cases. If slots move one after the other, their
// phases are added up. If slots move together, their common phases count once.
func TestMovePhases(t *testing.T) {
	start := time.Unix(1000, 0)
	phase := func(at, took int) targets.Phase {
		return targets.Phase{Began: start.Add(time.Duration(at) * time.Millisecond), Took: time.Duration(took) * time.Millisecond}
	}
	one := targets.Phases{Snapshot: phase(5, 20), Takeover: phase(25, 2)}
	two := targets.Phases{Snapshot: phase(30, 40), Takeover: phase(70, 1)}
	moved := []targets.Moved{{Started: start, Phases: one}, {Started: start.Add(29 * time.Millisecond), Phases: two}}
	var apart, together results.Migration
	fillMovePhases(&apart, moved)
	if want := []results.MigrationPhase{{Name: "snapshot", AtMillis: 5, Millis: 60, LongestMillis: 40}, {Name: "takeover", AtMillis: 25, Millis: 3, LongestMillis: 2}}; !reflect.DeepEqual(apart.Phases, want) {
		t.Errorf("one after the other: %+v, want %+v", apart.Phases, want)
	}
	moved[1].Started, moved[1].Phases = start, one
	fillMovePhases(&together, moved)
	if want := []results.MigrationPhase{{Name: "snapshot", AtMillis: 5, Millis: 20, LongestMillis: 20}, {Name: "takeover", AtMillis: 25, Millis: 2, LongestMillis: 2}}; !reflect.DeepEqual(together.Phases, want) {
		t.Errorf("together: %+v, want %+v", together.Phases, want)
	}
}

// TestManyProbesAreNoted checks that the record contains a note if the pause
// probes send a large share of the load.
func TestManyProbesAreNoted(t *testing.T) {
	for load, want := range map[int64]bool{1000: true, 100_000: false} {
		f := fillerOf()
		f.Measurement.Result.Totals.Requests = load
		var out results.Migration
		f.fillProbes(pauses.Result{Requests: 1000}, &out)
		told := len(f.notices) == 1 && f.notices.Has(pauseProbeLoad)
		if told != want || out.ProbeRequests != 1000 {
			t.Errorf("load of %d requests: %+v, %d", load, f.notices, out.ProbeRequests)
		}
	}
}
