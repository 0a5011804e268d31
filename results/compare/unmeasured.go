package compare

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results/tables"
)

// splitUnmeasured sets the sides apart that have failed without a whole run, unless all have.
func splitUnmeasured(all []Side) (measured []Side, unmeasured []Unmeasured) {
	for i, side := range all {
		if side.Failure == "" || slices.ContainsFunc(side.Runs, isWhole) {
			measured = append(measured, side)
		} else {
			unmeasured = append(unmeasured, Unmeasured{Name: side.Name, Index: i, Reason: side.Failure})
		}
	}
	if len(measured) == 0 {
		return all, nil
	}
	return measured, unmeasured
}

func isWhole(run Run) bool { return run.Record.Partial == "" && run.Record.Totals.Requests > 0 }

func (c *Comparison) failureNotices(all []Side) (notices notice.List) {
	for _, side := range all {
		switch {
		case side.lacksTest:
			notices.Add(tables.TestMissing.Newf("%s has no whole run", side.Name).About(side.Name))
		case side.Failure != "":
			side.head = lists.ValueOr(c.Side(side.Name), Summary{}).head
			notices.Add(tables.SystemFailed.Newf("%s: %s", side.title(), side.Failure).About(side.Name))
		}
	}
	return notices
}
