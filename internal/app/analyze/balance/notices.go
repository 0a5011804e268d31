package balance

import (
	"errors"
	"fmt"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/rebalance"
)

var (
	doubtfulPlan         = notice.Define("plan_file", notice.Warning)
	configurationChanges = notice.Define("configuration_changes", notice.Warning)
	slotStays            = notice.Define("slot_stays", notice.Warning, "skew")
)

// PlanNotices returns the doubts of a plan file, which may be nil.
func PlanNotices(file *rebalance.Plan) notice.List {
	if file == nil {
		return nil
	}
	return lists.Map(file.Doubts, func(text string) notice.Notice {
		return doubtfulPlan.New("The plan was made from doubtful inputs: " + text)
	})
}

// unevenRatio is the fullest node's multiple of its fair share above which a cluster is uneven.
const unevenRatio = 1.1

// LeavesUneven reports whether the cluster is uneven after a plan, and no more even than before.
// What no distribution of whole slots can avoid does not count.
func LeavesUneven(r *plan.Report) bool {
	before, after := r.Before.Worst(), r.Plan.Worst() // before is negative if a node is to leave
	floor := 1.0
	for _, f := range r.Floors {
		floor = max(floor, f.Imbalance)
	}
	return after > unevenRatio*floor && after >= before-DefaultTolerance
}

// refusal returns why the moves of a plan file are not made, or "". A doubt alone does not
// stop them, since it may be unfounded; nor does an uneven result alone, since weights or
// requests may call for it. Together they do, unless the cluster gets more even.
func (o *Options) refusal(r *plan.Report) string {
	if len(PlanNotices(o.Plan)) == 0 || o.AcceptDoubts || r.Plan.SlotsMoved == 0 || !LeavesUneven(r) {
		return ""
	}
	return fmt.Sprintf("Nothing moves, because the plan has doubts, and would leave a slot skew of %s. "+
		"Make the plan again from sound inputs, or add --accept-doubts.", plan.FormatRatio(r.Plan.Worst()))
}

// judge notes in a report whether its moves are to be made.
func (o *round) judge(r *Report) {
	if err := o.sizesError(r); err != nil {
		r.WhyNot = fmt.Sprintf("Nothing moves, because %v. The figures below leave these keys out.", err)
		r.SkewUnknown = true
		r.refused = fmt.Errorf("nothing was moved: %w", err)
	} else if r.WhyNot = o.refusal(r.Report); r.WhyNot != "" {
		r.refused = errors.New("the plan was not applied, because it has doubts and leaves the cluster uneven")
	} else {
		r.WhyNot = o.whyNot(r.Report)
	}
}
