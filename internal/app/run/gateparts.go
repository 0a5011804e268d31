package run

import (
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/workloads"
)

// Parts returns the phases, commands and iterations that gates can name. It reports false for
// a replay, whose commands are known only once they are read.
func (s *Setup) Parts() (_ assess.Parts, known bool) {
	p := &s.Plan
	if p.SelfTimed {
		return assess.Parts{}, false
	}
	measured := lists.Where(p.Phases, func(phase workloads.Phase) bool { return phase.Measured() })
	ops := p.Workload.Ops()
	parts := assess.Parts{
		Phases:     lists.Map(measured, func(phase workloads.Phase) string { return phase.Name }),
		Commands:   lists.Map(ops[:len(ops)-1], func(op workloads.Operation) string { return op.Name }), // the last is the preload
		Iterations: p.Workload.Iterations(),
	}
	if p.FillMisses {
		parts.Commands = append(parts.Commands, results.FillName)
	}
	return parts.OfWorkload(s.Spec.Name), true
}

// checkParts returns a usage error for a gate on a part that the run will not have.
func (s *Setup) checkParts(gates []compare.Gate) error {
	if !slices.ContainsFunc(gates, IsScoped) {
		return nil
	}
	parts, known := s.Parts()
	for _, g := range gates {
		if why := parts.WhyNot(g.Metric); known && why != "" {
			return app.Usagef("--gate %q: %s", g.Text, why)
		}
	}
	return nil
}

// IsScoped reports whether a gate names a part of the run.
func IsScoped(g compare.Gate) bool {
	part, _ := assess.CutScope(g.Metric.Name)
	return part != ""
}
