package compare

import (
	"slices"

	"slotbench/internal/text/gate"
	"slotbench/results/assess"
)

// Changes are estimated on a logarithmic scale, which has no 0. But a metric that falls to 0 needs no
// estimate, if all runs of the baseline are above all of the other side.

// fallOf returns such a change, or false. Its interval spans all pairs of runs, and it has no p value.
func fallOf(base, other *Summary, m *assess.Metric) (_ Change, fell bool) {
	before, _, lacking := base.logs(m)
	after, _, _ := other.logs(m)
	if lacking != "" || len(after) < other.Runs || min(base.Runs, other.Runs) < MinRuns || !slices.Contains(after, 0) {
		return Change{}, false
	}
	from, to := base.qualified(m).Only(assess.Caveat.IsOwn), other.qualified(m).Only(assess.Caveat.IsOwn)
	lowest := min(slices.Min(before), from.Low)
	highest := max(slices.Max(after), to.High)
	if highest >= lowest || inequality(base, other, m) != "" {
		return Change{}, false
	}
	return Change{
		Metric: m.Name, Ratio: to.Value / from.Value, Interval: &gate.Interval{Low: 0, High: highest / lowest},
		bias: biasOf(base, other, m), margin: margin{low: 1, high: 1},
	}, true
}
