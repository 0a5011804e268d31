package preflight

import (
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/workloads"
)

// checkFills warns if --fill-misses meets the misses that a workload plants.
func (s *Statement) checkFills() {
	if !s.run.FillMisses {
		return
	}
	warnings := fillWarnings(s.run.Workload.Spec().Operations, s.removes())
	s.Notices.Add(warnings...)
	s.Warnings.Add(warnings...)
}

// fillWarnings says what --fill-misses does to planted misses. A run that removes its keys
// does not fill them, since it could not find them again. In any other run, they turn into hits.
func fillWarnings(operations []workloads.Mix, removes bool) (warnings notice.List) {
	if removes && slices.ContainsFunc(operations, plantsMisses) {
		warnings.Add(missesNotFilled.New("--fill-misses does not fill the reads that miss by the workload's `misses`, because the run " +
			"could not remove those keys from an existing server; to fill them, use local servers or add --keep"))
		return warnings
	}
	for _, m := range operations {
		if percent := 100 * missesOfGet(m); percent > 0 {
			warnings.Addf(missesUndone, "--fill-misses undoes the workload's `misses`: a missing key is written, and then hits. "+
				"For %.6[1]g %% misses with a SET after each, leave the flag out, and use the operations {command: GET, weight: %.6[2]g} and "+
				"{iteration: true, weight: %.6[1]g, steps: [{command: GET, misses: 1}, {command: SET}]}", percent, 100-percent)
			break
		}
	}
	return warnings
}

func plantsMisses(m workloads.Mix) bool {
	return m.Misses > 0 || slices.ContainsFunc(m.Steps, func(step workloads.Step) bool { return step.Misses > 0 })
}

// missesOfGet returns the share of planted misses in a GET of an operation that --fill-misses
// would follow, or 0.
func missesOfGet(m workloads.Mix) float64 {
	if m.Transaction {
		return 0
	}
	itself := workloads.Step{Command: m.Command, Misses: m.Misses, Expect: m.Expect}
	for _, step := range append([]workloads.Step{itself}, m.Steps...) {
		verb, _, _ := strings.Cut(step.Command, " ")
		if step.Misses > 0 && step.Expect == "" && strings.EqualFold(verb, "GET") {
			return step.Misses
		}
	}
	return 0
}
