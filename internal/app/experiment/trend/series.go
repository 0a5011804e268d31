package trend

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/facets"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// labelPrefix begins the properties that are labels.
const labelPrefix = "label "

// member is a run with the properties that decide its series.
type member struct {
	compare.Run
	key    map[string]string
	others map[string]string
}

func newMember(run compare.Run) member {
	m := member{Run: run, key: dividing(run.Record, facets.Series), others: dividing(run.Record, facets.Systems)}
	if target, err := url.Parse(run.Record.Config.Target); err == nil { // in CI, one of the two is often new each night
		m.others["host"] = target.Hostname()
		m.others["port"] = target.Port()
	}
	for name, value := range run.Record.Labels {
		if name != batchLabel {
			m.others[labelPrefix+name] = value
		}
	}
	return m
}

// dividing returns the values of a run's facets that make a division, by their paths.
func dividing(rec *results.Record, d facets.Division) map[string]string {
	values := map[string]string{}
	for _, f := range facets.Of(rec) {
		if f.Divides&d != 0 {
			values[f.Path] = f.Value
		}
	}
	return values
}

// sortIntoSeries returns the series of runs that are in the order of time.
func sortIntoSeries(runs []compare.Run) []Series {
	groups := lists.GroupBy(withCPUModels(lists.Map(runs, newMember)), func(m member) string { return fmt.Sprintf("%q", m.key) })
	fixed := slices.DeleteFunc(facets.Of(&results.Record{}), func(f facets.Facet) bool { return f.Divides&facets.Systems == 0 })
	paths := lists.Map(fixed, func(f facets.Facet) string { return f.Path })
	paths = slices.Insert(paths, slices.Index(paths, "target")+1, "host", "port")
	for _, property := range slices.Concat(paths, steadiestFirst(namesWith(labelPrefix, groups), groups), namesWith(facets.SettingPrefix, groups)) {
		groups = slices.Concat(lists.Map(groups, func(group []member) [][]member { return splitIntoSystems(group, property) })...)
	}
	all := lists.Map(groups, func(group []member) Series { return newSeries(group, seriesName(group[0], groups)) })
	slices.SortStableFunc(all, func(a, b Series) int { return b.newest().Started.Compare(a.newest().Started) })
	return all
}

// namesWith returns the properties whose names have a prefix.
func namesWith(prefix string, groups [][]member) []string {
	names := map[string]bool{}
	for _, m := range slices.Concat(groups...) {
		for name := range m.others {
			if strings.HasPrefix(name, prefix) {
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// steadiestFirst sorts properties by their number of values, so that a branch divides the
// runs before a commit does.
func steadiestFirst(properties []string, groups [][]member) []string {
	members := slices.Concat(groups...)
	values := map[string]int{}
	for _, property := range properties {
		values[property] = len(lists.GroupBy(members, func(m member) string { return m.others[property] }))
	}
	slices.SortStableFunc(properties, func(a, b string) int { return cmp.Compare(values[a], values[b]) })
	return properties
}

// seriesName returns the name of a run's workload, and the properties that tell its series
// from the other series of that workload.
func seriesName(m member, groups [][]member) string {
	// A flag also changes its entry in the workload, so those entries come last.
	names := slices.SortedFunc(maps.Keys(m.key), func(a, b string) int {
		return cmp.Or(cmp.Compare(strings.Count(a, "."), strings.Count(b, ".")), cmp.Compare(a, b))
	})
	var telling []string
	for _, group := range groups {
		differs := func(name string) bool { return m.key[name] != group[0].key[name] }
		if i := slices.IndexFunc(names, differs); i >= 0 && !differs("workload") && !slices.ContainsFunc(telling, differs) {
			telling = append(telling, names[i])
		}
	}
	if len(telling) == 0 {
		return m.Record.Name
	}
	texts := lists.Map(telling, func(name string) string { return name + " " + cmp.Or(m.key[name], compare.NoValue) })
	return m.Record.Name + " (" + strings.Join(texts, ", ") + ")"
}

func newSeries(group []member, name string) Series {
	newest := group[len(group)-1].Record
	series := Series{
		Name:    name,
		System:  report.SystemName(newest),
		Machine: fmt.Sprintf("%s, %s", cmp.Or(newest.Environment.CPUModel, newest.Environment.Arch), human.Counted(newest.Environment.CPUs, "CPU")),
		Probed:  facets.Probed(newest),
	}
	series.ChosenRate = tables.If(assess.RateIsChosen(newest), newest.Totals.OpsPerSec)
	for _, m := range group {
		rec := m.Record
		run := Run{
			Path: m.Path, Started: rec.Started, Verdict: rec.Verdict.Status, Version: rec.Target.Version, Labels: rec.Labels,
			Target: rec.Config.Target, Product: rec.Target.Product, Tool: rec.Environment.Tool, Build: tables.Build(rec.Target, rec.Environment),
		}
		if rec.Partial != "" {
			run.Verdict = "partial"
		}
		series.Runs = append(series.Runs, run)
		series.records = append(series.records, rec)
	}
	if assess.MixKeyMemoryMethods(lists.Where(series.records, assess.KnowsGrowth)) {
		series.records = lists.Map(series.records, assess.WithoutPreloadGrowth)
	}
	series.Batches = batchesOf(series.records)
	return series
}
