package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// whyNoPlan returns why the ops of the inputs must not move a slot, or "".
func (o *Options) whyNoPlan(s *keyset.Summary) string {
	switch {
	case o.isPrescribed() || !slices.Contains(o.Measures, Ops):
		return ""
	case s.Counted > 0 && s.OpsAreMicros:
		return "a plan by CPU time would misplace hot keys with cheap commands; to balance requests, allow MONITOR (+monitor)"
	case o.LacksReads:
		return "the count lacks the reads on a replica; MONITOR must run there too"
	}
	return ""
}

// CheckCoverage returns an error if the inputs lack nodes of the cluster.
func (o *Options) CheckCoverage(s *keyset.Summary) error {
	by := keyset.Keys
	if slices.Contains(o.Measures, Ops) {
		by = keyset.Ops
	}
	return s.Covered(by).CheckPlan(cmp.Or(o.Current, slot.Even(slot.Count(o.Slots), make([]slot.Node, o.Nodes))))
}

// noPlanError is for nodes that are to join or leave, which an empty plan would not do.
func noPlanError(why string) error {
	return fmt.Errorf("--by ops gives no plan, because %s, or use --by bytes", why)
}

// title returns what a report calls a measure.
func (r *Report) title(measure string) string {
	if measure == Ops.String() && r.OpsAre != "" {
		return r.OpsAre
	}
	return measure
}

// By names the balanced measures in a sentence.
func (r *Report) By() string { return strings.Join(lists.Map(r.BalancedBy, r.title), " and ") }
