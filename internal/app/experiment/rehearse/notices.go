package rehearse

import "slotbench/internal/base/notice"

// The doubts about a rehearsal. Each keeps a gate from holding.
var (
	disturbed          = notice.Define("rehearsal_disturbed", notice.Warning)
	backlogWhileMoving = notice.Define("rehearsal_backlog", notice.Warning)
	overloaded         = notice.Define("rehearsal_overloaded", notice.Error)
	wasInterrupted     = notice.Define("rehearsal_interrupted", notice.Warning)
	otherProduct       = notice.Define("rehearsal_other_product", notice.Warning)
	atomicUnmeasured   = notice.Define("rehearsal_atomic_unmeasured", notice.Warning)
)

// setNotices fills Notices and the released fields, from the report's doubts and from
// what its runs have noticed.
func (r *Report) setNotices(ofRuns notice.List) {
	r.Notices = notice.Merge(r.doubts, ofRuns)
	r.Doubts = r.doubts.Texts()
	r.Warnings = ofRuns.Texts()
}
