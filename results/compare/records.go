package compare

import (
	"slotbench/internal/base/lists"
	"slotbench/results"
)

// Records returns the records of the compared runs, in the order of Paths. A Summary
// that was read from JSON has none.
func (s *Summary) Records() []*results.Record {
	return lists.Map(s.runs, func(r Run) *results.Record { return r.Record })
}
