package migrate

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml"

	"slotbench/internal/app/run/rundir"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/results/tables"
	"slotbench/workloads"
)

// The load of a run.
const (
	migratedSlot   = 1234
	backgroundKeys = 10_000
	slotWeight     = 10 // percentage of the requests that use keys in the moving slots
	migrateEventAt = 2 * time.Second
)

// workloadFile is the name of the workload in the folder of each run.
const workloadFile = "workload.yaml"

// movingFamily is the name of the family whose keys move.
const movingFamily = "slot"

// workload returns the workload of a run that moves the given number of keys.
func (e *Experiment) workload(keys int64) *workloads.Spec {
	spec := &workloads.Spec{
		Name: fmt.Sprintf("migrate-%d-keys", keys),
		Description: fmt.Sprintf("%d keys of %d bytes in %d slots that move, with a steady load on other slots.",
			keys, e.ValueBytes, e.Slots),
		Source:     "synthetic",
		Keys:       keys + backgroundKeys,
		Popularity: workloads.Popularity{Kind: workloads.Uniform},
		ValueSize:  strconv.Itoa(e.ValueBytes),
		Operations: []workloads.Mix{{Command: "GET", Weight: new(80.0)}, {Command: "SET", Weight: new(20.0)}},
	}
	moving := workloads.Family{Name: movingFamily, Share: new(float64(keys)), Weight: new(float64(slotWeight))}
	slots := slot.Range{First: 0, Last: slot.Slot(e.Slots - 1)}
	if e.Slots == 1 {
		slots = slot.Range{First: migratedSlot, Last: migratedSlot}
		spec.Slot = &slots.First
		moving.Key = "migrate:{%[slot]s}:%d"
	} else {
		moving.Key = "migrate:%d:%[slot]s"
		moving.Slots = evenly(keys, int64(e.Slots))
	}
	spec.Families = []workloads.Family{
		moving,
		{Name: "background", Key: "background:%d", Share: new(float64(backgroundKeys)), Weight: new(100.0 - slotWeight)},
	}
	spec.Events = []string{timeline.Format(timeline.Event{At: migrateEventAt, Kind: timeline.Migrate, Ranges: []slot.Range{slots}})}
	return spec
}

// evenly returns the number of keys in each slot, in the form of Family.Slots.
func evenly(keys, slots int64) string {
	each := make([]string, slots)
	for i := range slots {
		each[i] = strconv.FormatInt((i+1)*keys/slots-i*keys/slots, 10)
	}
	return strings.Join(each, " ")
}

// writeWorkload writes a workload file. The run reads it, so that the file shows
// exactly what was sent.
func writeWorkload(path string, spec *workloads.Spec) error {
	text, err := yaml.Marshal(spec)
	if err != nil {
		return err
	}
	return results.WriteFile(path, text)
}

// removeWorkload removes the folder of a run that never began, unless it holds the record
// of an earlier run.
func removeWorkload(dir string) {
	if !rundir.IsFile(filepath.Join(dir, results.RunFile)) {
		_ = os.Remove(filepath.Join(dir, workloadFile)) // a file that stays does no harm
		_ = os.Remove(dir)
	}
}

// rowOf returns the columns of a row that follow from its workload. It reports
// false if the workload is not one of this experiment.
func rowOf(spec *workloads.Spec) (row tables.MigrationRow, ok bool) {
	valueBytes, err := strconv.Atoi(spec.ValueSize)
	if err != nil || len(spec.Families) == 0 || spec.Families[0].Name != movingFamily {
		return row, false
	}
	row.Keys = spec.Keys - backgroundKeys
	row.ValueBytes = valueBytes
	row.Slots = max(1, len(strings.Fields(spec.Families[0].Slots)))
	return row, true
}
