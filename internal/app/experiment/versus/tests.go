package versus

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/facets"
	"slotbench/results/tables"
)

// This file divides stored runs into tests. What varies within a side tells tests apart.
// What differs only between the sides is the subject of the comparison.

var strayRuns = notice.Define("stray_runs", notice.Warning)

// namePath is the path of the workload's name among the facets.
const namePath = "workload"

// member is a run with the facets of its test.
type member struct {
	compare.Run
	side   int
	values map[string]string
}

// testsOf divides the runs of two or more sides into tests. If each side has only one, besides
// a few stray runs, it returns the sides as they are.
func testsOf(sides []compare.Side) ([]compare.Test, notice.List) {
	members := membersOf(sides)
	tests := divide(sides, members, dividingPaths(members), nil)
	if isOneTest(tests, sides) {
		return []compare.Test{{Sides: sides}}, nil
	}
	return withoutStrays(numberSameTests(tests))
}

// membersOf returns the runs of all sides. Workloads with the same content get the same name, so that one may be renamed.
func membersOf(sides []compare.Side) (members []member) {
	names := map[string]string{}
	for i, side := range sides {
		for _, run := range side.Runs {
			values := facets.OfTest(run.Record)
			content := maps.Clone(values)
			maps.DeleteFunc(content, func(path, _ string) bool { return !facets.InWorkload(path) })
			if len(content) > 0 && run.Record.Replay == nil {
				key := fmt.Sprintf("%q", content)
				names[key] = cmp.Or(names[key], run.Record.Name)
				values[namePath] = names[key]
			}
			members = append(members, member{run, i, values})
		}
	}
	return members
}

// dividingPaths returns the facets in the order in which they are tried.
func dividingPaths(members []member) []string {
	known := map[string]string{}
	for _, m := range members {
		maps.Copy(known, m.values)
	}
	// A local server gets as a preload what earlier tests have left on an existing one.
	mixed := len(lists.GroupBy(members, func(m member) bool { return m.Record.Target.Launched })) > 1
	first := []string{namePath, facets.Commands}
	maps.DeleteFunc(known, func(path, _ string) bool { return slices.Contains(first, path) || (mixed && inPreload(path)) })
	return append(first, slices.SortedFunc(maps.Keys(known), func(a, b string) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a, b))
	})...)
}

// rank puts a facet after those from which it may follow. A flag also changes its entry in the workload,
// and a version its default settings. Names come last, when the runs of each can be counted within one test.
func rank(path string) int {
	switch {
	case facets.IsName(path):
		return math.MaxInt
	case isSetting(path):
		return math.MaxInt - 1
	}
	return strings.Count(path, ".")
}

func isSetting(path string) bool { return strings.HasPrefix(path, facets.SettingPrefix) }

func inPreload(path string) bool { return strings.HasPrefix(path, "workload.preload.") }

// divide splits runs by the first facet that tells tests apart, and each part again. So no
// more facets must agree between the sides than it takes to tell the tests apart.
func divide(sides []compare.Side, members []member, paths, name []string) (tests []compare.Test) {
	if i := slices.IndexFunc(paths, func(path string) bool { return tellsApart(path, members) }); i >= 0 {
		parts := byValue(paths[i], members)
		for k, label := range labels(paths[i], parts) {
			tests = append(tests, divide(sides, parts[k], paths[i+1:], slices.Concat(name, []string{label}))...)
		}
		return tests
	}
	t := compare.Test{Name: joinLabels(name, members[0].Record)}
	t.Sides = lists.Map(sides, func(s compare.Side) compare.Side { return compare.Side{Name: s.Name} })
	for _, m := range members {
		t.Sides[m.side].Runs = append(t.Sides[m.side].Runs, m.Run)
	}
	return []compare.Test{t}
}

func byValue(path string, members []member) [][]member {
	return lists.GroupBy(members, func(m member) string { return m.values[path] })
}

// tellsApart reports whether runs with different values of a facet are different tests.
func tellsApart(path string, members []member) bool {
	bySide := lists.GroupBy(members, func(m member) int { return m.side })
	varying := lists.Where(bySide, func(own []member) bool { return len(byValue(path, own)) > 1 })
	newInEachRun := !slices.ContainsFunc(varying, func(own []member) bool { return len(byValue(path, own)) < len(own) })
	switch {
	case len(varying) == 0, newInEachRun && facets.IsName(path):
		return false
	case newInEachRun && isSetting(path) && !spansSides(members): // a server may derive maxmemory at each start
		return false
	case path == facets.Commands || !spansSides(members):
		return true
	case path == "version" && len(varying) == 1: // a server was upgraded between two runs
		return false
	}
	// The sides share no value of a rate that a script has worked out for each run.
	return slices.ContainsFunc(byValue(path, members), spansSides)
}

// spansSides reports whether runs, in the order of their sides, are of the baseline and of a candidate.
func spansSides(members []member) bool {
	return members[0].side == 0 && members[len(members)-1].side > 0
}

func hasRuns(s compare.Side) bool { return len(s.Runs) > 0 }

// isPaired reports whether the baseline and a candidate have runs of a test.
func isPaired(t compare.Test) bool {
	return hasRuns(t.Sides[0]) && slices.ContainsFunc(t.Sides[1:], hasRuns)
}

// areStrays reports whether some runs are too few for a test of their own, next to the runs of another.
func areStrays(runs, others int) bool {
	return runs < compare.MinRuns && !assess.Often(runs, runs+others)
}

// isOneTest reports whether each side has one test and perhaps stray runs.
func isOneTest(tests []compare.Test, sides []compare.Side) bool {
	for i, side := range sides {
		most := slices.Max(lists.Map(tests, func(t compare.Test) int { return len(t.Sides[i].Runs) }))
		if !areStrays(len(side.Runs)-most, most) {
			return false
		}
	}
	return len(lists.Where(tests, isPaired)) <= 1
}

// withoutStrays leaves out the stray runs of a suite's baseline, which would count as tests that the candidates have lost.
func withoutStrays(tests []compare.Test) (kept []compare.Test, warnings notice.List) {
	paired := lists.Where(tests, isPaired)
	if len(paired) == 0 {
		return tests, nil
	}
	fewest := slices.Min(lists.Map(paired, func(t compare.Test) int { return len(t.Sides[0].Runs) }))
	var paths []string
	for _, t := range tests {
		if base := t.Sides[0]; hasRuns(base) && !isPaired(t) && areStrays(len(base.Runs), fewest) {
			paths = append(paths, lists.Map(base.Runs, func(r compare.Run) string { return r.Path })...)
		} else {
			kept = append(kept, t)
		}
	}
	if len(paths) > 0 {
		warnings.Addf(strayRuns, "runs of the baseline that belong to no test are left out: %s", tables.Distinct(paths))
	}
	return kept, warnings
}
