package report

import (
	"fmt"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// sideBySideSection shows several records side by side. It gives ratios but draws no
// conclusions, since single runs also differ by chance.
func sideBySideSection(records []*results.Record, names []string) human.Section {
	var lines []namedHistogram
	for i, rec := range records {
		lines = append(lines, named(names[i], rec.Totals.ResponseHDR))
	}
	p := human.Section{Title: "All metrics", Table: sideBySideTable(records, names)}
	p.Notes = human.Say("In brackets: the ratio to the first run. Single runs also differ by chance: loadgen compare --format html uses several runs of each to show which differences are significant.")
	description := "Latency by percentile, a line for each run."
	if len(records) > maxLines {
		description += fmt.Sprintf(" The last %d have colours.", maxLines)
		p.Notes = append(p.Notes, human.Item("If these are the same benchmark over time, loadgen trend shows where it changed."))
	}
	p.Pictures = pictures(everyPercentileLine("compare", "Latency by percentile", description, lines))
	return p
}

// sideBySideTable returns a table with a row for each metric and a column for each run.
func sideBySideTable(records []*results.Record, names []string) *human.Table {
	t := human.NewTable(append([]string{""}, names...)...)
	runs := assess.All(records)
	for _, m := range assess.Metrics {
		if !m.ShownFor(records) {
			continue
		}
		first := runs[0].Figure(m.Name)
		t.Add(cleanRow(m.Title, lists.Map(runs, func(run *assess.Assessment) string {
			f := run.Figure(m.Name)
			if run == runs[0] || first.Value <= 0 || first.Kind != assess.Measured || f.Kind != assess.Measured {
				return f.String()
			}
			return fmt.Sprintf("%s (%.2f×)", f.String(), f.Value/first.Value)
		}))...)
	}
	return t
}

// cleanRow returns a table row of name and cells, each passed through
// human.Clean.
func cleanRow(name string, cells []string) []string {
	return lists.Map(append([]string{name}, cells...), human.Clean)
}
