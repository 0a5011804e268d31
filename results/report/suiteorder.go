package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results/compare"
)

// sortedBy returns the suite with the tests first that are the worst in a metric.
func (s *suite) sortedBy(metric string) *suite {
	keys := map[*compare.Comparison][]float64{}
	for _, t := range s.tests {
		keys[t.Comparison] = t.badness(metric)
	}
	sorted := *s
	sorted.tests = slices.SortedStableFunc(slices.Values(s.tests), func(a, b suiteTest) int {
		return slices.Compare(keys[b.Comparison], keys[a.Comparison])
	})
	return &sorted
}

// badness returns the keys of sortedBy: whether a gate on the metric failed, whether it is shown to be worse, and by how much.
func (t suiteTest) badness(metric string) []float64 {
	var failed, shown, factor float64
	if gate.Worst(t.gatesOn(metric)) == gate.Broken {
		failed = 1
	}
	for system := range t.columns {
		factor = max(factor, t.worseBy(system, metric))
		if t.isWorse(system, metric) {
			shown = 1
		}
	}
	return []float64{failed, shown, factor}
}

func (t suiteTest) gatesOn(metric string) []gate.Result {
	return lists.Where(t.Gates, func(g gate.Result) bool { return g.Metric == metric })
}

func (t suiteTest) isWorse(system int, metric string) bool {
	return changeMark(t.change(system, metric)) == compare.Worse
}

// worseBy returns the factor by which a system is worse than the baseline, or 0 if it is unknown.
func (t suiteTest) worseBy(system int, metric string) float64 {
	change := t.change(system, metric)
	if hasRatio(change) && metricNamed(metric).Higher {
		return 1 / change.Ratio
	}
	return orZero(change).Ratio
}

// worstChanges returns a line that repeats the largest losses of a system in the first table, if that table is long.
func (s *suite) worstChanges(system int) []human.Line {
	const (
		rowsInSight = 8 // what 24 lines have left above the footnotes, conclusions and warnings
		named       = 3
	)
	losses := lists.Where(s.tests, func(t suiteTest) bool { return t.worseBy(system, s.Primary) > 1 })
	if len(s.tests) <= rowsInSight || len(losses) == 0 {
		return nil
	}
	slices.SortStableFunc(losses, func(a, b suiteTest) int {
		return cmp.Compare(b.worseBy(system, s.Primary), a.worseBy(system, s.Primary))
	})
	texts := lists.Map(losses[:min(named, len(losses))], func(t suiteTest) string {
		change := t.change(system, s.Primary)
		return fmt.Sprintf("%s %s (%s)", t.Test, changeText(change.Ratio), changeMark(change))
	})
	subject := metricTitle(s.Primary)
	if len(s.systems) > 2 {
		subject += " of " + s.systems[system].title
	}
	return human.Say(fmt.Sprintf("Worst in %s: %s.", subject, strings.Join(texts, "; ")))
}
