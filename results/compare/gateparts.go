package compare

import (
	"fmt"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
)

// A gate such as "peak: p99 < 10ms" limits one phase, command or iteration. Package assess reads its metric.

// parseScoped parses the gate for the part with a name.
func parseScoped(part, unscoped string) (Gate, error) {
	g, err := ParseGate(unscoped)
	if err != nil {
		return Gate{}, err
	}
	if !g.Metric.HasPhases() {
		return Gate{}, fmt.Errorf("gate %q: %s is measured only for the whole run", assess.Scoped(part, g.Text), g.Metric.Name)
	}
	return g.in(part), nil
}

// in returns a gate on the whole run for one of its parts.
func (g Gate) in(part string) Gate {
	g.Text = assess.Scoped(part, g.Text)
	g.Metric = g.Metric.In(part)
	return g
}

// namingPhase returns the result of a gate on the whole of some runs, with the phase that is furthest
// beyond its limit. judge judges a gate on the same runs. Rates and counts differ between phases by design.
func (g Gate) namingPhase(r gate.Result, runs []*results.Record, judge func(Gate) gate.Result) gate.Result {
	isAlikeInPhases := g.Metric.HasPhases() && (g.Relative || r.Unit == gate.Micros || r.Unit == gate.Share)
	if !isAlikeInPhases || g.Metric.Whole() != g.Metric || r.Value == nil || len(runs) == 0 || len(runs[0].Phases) < 2 {
		return r
	}
	var worst *gate.Result
	for _, phase := range runs[0].Phases {
		if strings.TrimSpace(phase.Name) == "" { // no gate could name it
			continue
		}
		scoped := g.in(phase.Name)
		own := judge(scoped)
		isBeyond := own.Value != nil && !g.plain().Keeps(*own.Value) && (own.Outcome == gate.Broken || !g.Relative)
		if isBeyond && scoped.Metric.WhyTooFew(runs, true) == "" && (worst == nil || (*own.Value > *worst.Value) == g.Less) {
			worst = &own
		}
	}
	if worst == nil {
		return r
	}
	phase, _ := assess.CutScope(worst.Metric)
	text := fmt.Sprintf("the phase %q alone has %s, beyond the limit; '%s' would judge it", phase, gate.ValueText(*worst), worst.Gate)
	if r.Outcome == gate.Broken {
		text = fmt.Sprintf("the worst phase is %q, with %s", phase, gate.ValueText(*worst))
	}
	r.Why = strings.TrimPrefix(r.Why+"; "+text, "; ")
	return r
}

// parts returns the parts of all runs of a test. It reports false if the test has no whole run.
func (t Test) parts() (all assess.Parts, known bool) {
	for _, side := range t.Sides {
		for _, run := range lists.Where(side.Runs, isWhole) {
			all = all.Plus(assess.PartsOf(run.Record))
			known = true
		}
	}
	return all, known
}

// mayHave reports whether a test has the part that a gate names, or has no run that would tell.
func (t Test) mayHave(g Gate) bool {
	parts, known := t.parts()
	return !known || parts.Has(g.Metric)
}

// checkParts returns an error for a gate on a part that no test of a suite has.
func checkParts(tests []Test, gates []Gate) error {
	var all assess.Parts
	for _, t := range tests {
		parts, known := t.parts()
		if !known {
			return nil
		}
		all = all.Plus(parts)
	}
	for _, g := range gates {
		if !all.Has(g.Metric) {
			return fmt.Errorf("--gate %q: in these tests, %s", g.Text, all.WhyNot(g.Metric))
		}
	}
	return nil
}
