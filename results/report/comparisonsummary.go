package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// summaryMetrics holds the metrics that the summary of a comparison shows beside the primary one.
var summaryMetrics = []string{
	"throughput", "p50", "p99", "undisturbed.p99", "p99.9", "delivery.p99", "cpu", "memory", "memory.key", "migration", "pause",
}

// maxSummaryName is the longest name of a side that heads its column.
const maxSummaryName = 19

// ComparisonSummary writes what a person needs right after a comparison, on one
// screen: the conclusions, the gates, the main figures of all sides in one table,
// and the warnings that cast doubt on them. Comparison writes everything.
func ComparisonSummary(w io.Writer, c *compare.Comparison, o Options) error {
	if o.Width <= 0 || o.Width > summaryWidth {
		o.Width = summaryWidth
	}
	c = byProduct(c)
	metrics := sidesSection(c)
	if len(c.Against) == 0 {
		side := c.Sides[0]
		side.Figures = slices.DeleteFunc(slices.Clone(side.Figures), func(f compare.Figure) bool {
			return f.Metric != c.Primary && !slices.Contains(summaryMetrics, f.Metric)
		})
		metrics = singleSideSection(&side)
		metrics.Title = fmt.Sprintf("%s, %s, %s: %s", side.Name, c.Workload, metrics.Title, verdictsText(side.Verdicts))
	} else {
		metrics.Role = human.Detail // the conclusions have the main changes
	}
	among := amongSection(c)
	among.Role = human.Detail
	details := "Details: --format table"
	if o.Path != "" {
		details = "Details: loadgen report " + shell.Word(o.Path)
	}
	doc := human.Document{
		Sections: []human.Section{{Notes: conclusions(c)}, gate.Section(c.Gates), metrics, among, {Notes: human.Say(details)}},
		Notices:  tables.ForScreen(comparisonNotices(c).Serious(), o.Height),
	}
	return doc.Terminal(w, o.style())
}

// sidesSection returns a table with a column for each side, and a row for each of
// the main metrics. Below the primary metric stands the interval of its change.
func sidesSection(c *compare.Comparison) human.Section {
	heads, legend := sideHeads(c)
	t := human.NewTable(append([]string{""}, heads...)...)
	others := slices.DeleteFunc(slices.Clone(summaryMetrics), func(metric string) bool { return metric == c.Primary })
	for _, metric := range append([]string{c.Primary}, others...) {
		if !slices.ContainsFunc(c.Sides, func(s compare.Summary) bool { return s.Figure(metric) != nil }) {
			continue
		}
		row := []string{metricTitle(metric), figureText(c.Sides[0].Figure(metric), true)}
		for i := range c.Against {
			row = append(row, figureWithChange(c.Sides[1+i].Figure(metric), c.Against[i].Change(metric)))
		}
		t.Add(row...)
		if metric == c.Primary {
			intervals := lists.Map(c.Against, func(p compare.Pair) string { return intervalText(p.Primary().Interval) })
			t.Add(append([]string{fmt.Sprintf("  %.0f %% interval", 100*c.Confidence), ""}, intervals...)...)
		}
	}
	notes := append(legend, fmt.Sprintf("Changes are against %s. ~: no significant difference.", c.Sides[0].Name))
	if slices.ContainsFunc(c.Against, func(p compare.Pair) bool {
		return slices.ContainsFunc(p.Changes, func(change compare.Change) bool { return change.Outcome == compare.NoClaim })
	}) {
		notes[len(notes)-1] += " ?: no conclusion."
	}
	return human.Section{Title: c.Workload + ", " + runsText(c), Table: t, Notes: human.Say(notes...)}
}

// sideHeads returns the heads of the sides' columns. If a name is too long for that,
// they are letters, which the legend explains.
func sideHeads(c *compare.Comparison) (heads, legend []string) {
	heads = lists.Map(c.Sides, func(s compare.Summary) string { return strings.TrimPrefix(s.Name, "the ") })
	const letters = 26
	tooLong := func(name string) bool { return utf8.RuneCountInString(name) > maxSummaryName }
	if len(heads) > letters || !slices.ContainsFunc(heads, tooLong) {
		return heads, nil
	}
	for i, name := range heads {
		heads[i] = string(rune('A' + i))
		legend = append(legend, heads[i]+": "+name)
	}
	return heads, legend
}

// figureWithChange returns the figure of a side, with its change against the base if
// the runs allow a statement on that.
func figureWithChange(f *compare.Figure, change *compare.Change) string {
	text := figureText(f, true)
	switch {
	case f == nil || change == nil || change.Outcome == compare.NotMeasured || change.Outcome == compare.TooFew:
		return text
	case change.Outcome == compare.NoClaim:
		return fmt.Sprintf("%s %8s", text, "?")
	}
	return fmt.Sprintf("%s %8s", text, shownChange(change))
}
