package rehearse

import "slotbench/internal/base/notice"

// The doubts about a rehearsal. Each keeps a gate from holding.
var (
	badLines           = notice.Define("rehearsal_bad_lines", notice.Warning)
	sizesOverstated    = notice.Define("rehearsal_sizes_overstated", notice.Warning)
	sizesEstimated     = notice.Define("rehearsal_sizes_estimated", notice.Warning)
	otherDatabase      = notice.Define("rehearsal_other_database", notice.Warning)
	disturbed          = notice.Define("rehearsal_disturbed", notice.Warning)
	backlogWhileMoving = notice.Define("rehearsal_backlog", notice.Warning)
	overloaded         = notice.Define("rehearsal_overloaded", notice.Error)
	wasInterrupted     = notice.Define("rehearsal_interrupted", notice.Warning)
	otherProduct       = notice.Define("rehearsal_other_product", notice.Warning)
	withoutReplicas    = notice.Define("rehearsal_without_replicas", notice.Warning)
	smallerNodes       = notice.Define("rehearsal_smaller_nodes", notice.Warning)
	atomicUnmeasured   = notice.Define("rehearsal_atomic_unmeasured", notice.Warning)
)

// setNotices fills Notices from the report's doubts and from what its runs have noticed.
func (r *Report) setNotices(ofRuns notice.List) {
	r.Notices = notice.Merge(r.doubts, r.ofPlan, ofRuns, r.Source.notes)
}
