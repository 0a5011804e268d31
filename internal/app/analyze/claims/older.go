package claims

import (
	"path/filepath"
	"slices"

	"slotbench/results"
	"slotbench/results/costs"
)

// supplyTakeovers completes the run of an earlier release, of which only the records know whether a replica took over.
func (run *OperateRun) supplyTakeovers(folder string) {
	for i := range run.Tasks {
		if t := &run.Tasks[i]; t.Task == costs.LoseNode && t.IncludesWait() {
			t.TakenOver = hasSuccessor(filepath.Join(folder, t.Target+"-"+t.Control, "lose"))
		}
	}
}

// hasSuccessor reports whether the record in a folder shows that a replica took over.
func hasSuccessor(folder string) bool {
	record, err := results.ReadRun(folder)
	return err == nil && slices.ContainsFunc(record.Events, func(e results.Event) bool { return e.Successor != "" })
}
