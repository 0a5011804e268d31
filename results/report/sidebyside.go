package report

import (
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
)

// sideBySideSection shows several records side by side. It gives ratios but draws no
// conclusions, since single runs also differ by chance.
func sideBySideSection(records []*results.Record, names []string) human.Section {
	var lines []namedHistogram
	for i, rec := range records {
		lines = append(lines, named(names[i], rec.Totals.ResponseHDR))
	}
	p := human.Section{Title: "Side by side", Table: sideBySideTable(records, names)}
	p.Notes = human.Say("In brackets: the ratio to the first run. Single runs also differ by chance: loadgen compare --format html uses several runs of each to show which differences are significant.")
	description := "Latency by percentile, a line for each run."
	if len(records) > maxLines {
		description += fmt.Sprintf(" The last %d have colours.", maxLines)
		p.Notes = append(p.Notes, human.Item("If these are the same benchmark over time, loadgen trend shows where it changed."))
	}
	p.Pictures = pictures(everyPercentileLine("compare", "Latency by percentile", description, lines))
	return p
}

// differingSettings lists the settings that differ between the runs.
func differingSettings(records []*results.Record) []string {
	var names []string
	for _, row := range []struct {
		name string
		of   func(*results.Record) any
	}{
		{"target", func(r *results.Record) any { return r.Target.Product + r.Target.Version + r.Target.Mode }},
		{"server threads", func(r *results.Record) any { return r.Target.Settings[product.ThreadsSetting] }},
		{"number of nodes", func(r *results.Record) any { return r.NodesAtStart() }},
		{"workload", func(r *results.Record) any { return r.Name }},
		{"keys", func(r *results.Record) any { return r.Config.Keys }},
		{"arrivals", func(r *results.Record) any { return r.Config.Arrival + r.Config.RateFrom }},
		{"target rate", func(r *results.Record) any { return r.Config.RatePerSec }},
		{"connections", func(r *results.Record) any { return r.Config.Connections }},
		{"pipeline", func(r *results.Record) any { return r.Config.Pipeline }},
		{"threads", func(r *results.Record) any { return r.Config.Threads }},
		{"driver", func(r *results.Record) any { return r.Config.Driver }},
	} {
		if slices.ContainsFunc(records, func(rec *results.Record) bool { return row.of(rec) != row.of(records[0]) }) {
			names = append(names, row.name)
		}
	}
	return names
}

// sideBySideTable returns a table with a row for each figure and a column for each run.
func sideBySideTable(records []*results.Record, names []string) *human.Table {
	t := human.NewTable(append([]string{""}, names...)...)
	addBounded := func(name string, value func(*results.Record) (float64, bool), format func(float64) string, isBound func(*results.Record) bool) {
		row := []string{name}
		first, ok := value(records[0])
		for i, rec := range records {
			v, known := value(rec)
			text := human.None
			if known {
				text = atLeastIf(isBound(rec), format(v))
				if i > 0 && ok && first > 0 && !isBound(rec) && !isBound(records[0]) {
					text += " (" + strconv.FormatFloat(v/first, 'f', 2, 64) + "×)"
				}
			}
			row = append(row, text)
		}
		t.Add(row...)
	}
	add := func(name string, value func(*results.Record) (float64, bool), format func(float64) string) {
		addBounded(name, value, format, func(*results.Record) bool { return false })
	}
	words := func(name string, text func(*results.Record) string) {
		t.Add(cleanRow(name, lists.Map(records, text))...)
	}
	words("verdict", func(r *results.Record) string { return r.Verdict.Status })
	words("target", func(r *results.Record) string {
		return ProductText(r.Target.Product+" "+r.Target.Version) + product.ThreadsIn(r.Target.Settings).Suffix()
	})
	words("workload", func(r *results.Record) string { return r.Name })
	add("target rate", func(r *results.Record) (float64, bool) { return r.Config.RatePerSec, !closedLoop(r) }, human.Rate)
	add("errors", func(r *results.Record) (float64, bool) { return float64(r.Totals.Errors), true }, func(v float64) string { return human.Count(int64(v)) })
	for _, m := range compare.Metrics {
		if m.ShownFor(records) {
			addBounded(m.Title, m.Value, func(v float64) string { return gate.Format(v, m.Unit) }, m.IsLowerBound)
		}
	}
	add("node skew by operations", func(r *results.Record) (float64, bool) { return r.Skew.Ops.MaxOverMean, r.Skew.Ops.Nodes > 1 }, human.Ratio)
	add("requests per client CPU second", func(r *results.Record) (float64, bool) {
		return r.Client.RequestsPerCPUSecond, r.Client.CPUSeconds > 0
	}, human.Number)
	return t
}

// cleanRow returns a table row of name and cells, each passed through
// human.Clean.
func cleanRow(name string, cells []string) []string {
	return lists.Map(append([]string{name}, cells...), human.Clean)
}
