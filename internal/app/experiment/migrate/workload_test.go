package migrate

import (
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/results/tables"
	"slotbench/workloads"
)

// TestMigrateWorkload checks the workload for a row. It must be valid, and its
// keys must be in the moving slot.
func TestMigrateWorkload(t *testing.T) {
	o := &Experiment{ValueBytes: 100, Rate: 5000, Slots: 1}
	for _, keys := range []int64{1, 100, 100_000} {
		spec, w := compileMigrateWorkload(t, o, keys)
		inSlot := int64(0)
		for i := range w.Keys() {
			if strings.HasPrefix(string(w.Key(i)), "migrate:") {
				inSlot++
			}
		}
		if inSlot != keys || len(spec.Events) != 1 {
			t.Errorf("%d keys in the slot, want %d; %d events, want 1", inSlot, keys, len(spec.Events))
		}
	}
}

func compileMigrateWorkload(t *testing.T, o *Experiment, keys int64) (*workloads.Spec, *workloads.Workload) {
	t.Helper()
	path := filepath.Join(t.TempDir(), workloadFile)
	if err := writeWorkload(path, o.workload(keys)); err != nil {
		t.Fatal(err)
	}
	spec, err := workloads.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(workloads.Options{Seed: 1, Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	return spec, w
}

// TestMigrateWorkloadOfManySlots checks that the numbers of keys in the moving
// slots differ by at most one.
func TestMigrateWorkloadOfManySlots(t *testing.T) {
	const keys, slots = 1003, 10
	o := &Experiment{ValueBytes: 100, Rate: 5000, Slots: slots}
	_, w := compileMigrateWorkload(t, o, keys)
	var held [slots]int
	for i := range w.Keys() {
		if key := w.Key(i); strings.HasPrefix(string(key), "migrate:") {
			held[slot.Of(key)]++ // this panics if the slot is out of range
		}
	}
	for s, n := range held {
		if n != 100 && n != 101 {
			t.Errorf("slot %d has %d keys, want 100 or 101; all slots: %v", s, n, held)
		}
	}
}

// TestRowOfAWorkload checks that the file of a run gives back the columns of its
// row, up to the largest sizes.
func TestRowOfAWorkload(t *testing.T) {
	for _, want := range []tables.MigrationRow{
		{Keys: 1, ValueBytes: 1024, Slots: 1},
		{Keys: maxMigratedKeys, ValueBytes: 8, Slots: 1},
		{Keys: 100_000, ValueBytes: 100, Slots: int(slot.DefaultCount) / 2},
	} {
		spec, _ := compileMigrateWorkload(t, &Experiment{ValueBytes: want.ValueBytes, Rate: DefaultRate, Slots: want.Slots}, want.Keys)
		if got, ok := rowOf(spec); !ok || got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
	}
}
