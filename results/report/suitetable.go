package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/tablefit"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// The marks of the changes that are neither better nor worse.
const (
	notSignificant = "~"
	noConclusion   = "?"
)

// changeMark returns what stands before a change, which may be nil.
func changeMark(change *compare.Change) string {
	switch {
	case differs(change):
		return change.Outcome
	case change != nil && shownChange(change) == notSignificant:
		return notSignificant
	}
	return noConclusion
}

// table returns a row for each test, with a metric of each system and its change. It adds its footnotes to
// notes, and returns nil if no test has the metric.
func (s *suite) table(metric string, notes *headline, view output.View) *human.Table {
	if !slices.ContainsFunc(notes.columns, func(c *column) bool { return c.figure(metric).Known }) {
		return nil
	}
	s = s.sortedBy(metric)
	intervalHead := fmt.Sprintf("%.0f %% interval", 100*s.Confidence)
	var columns [][]string // each begins with its head
	add := func(head string, cells []string) {
		if view.Medium&(human.InMarkdown|human.InMarkdownFiles) != 0 && len(columns) > 0 {
			cells = lists.Map(cells, withShortUnits)
		}
		if strings.Join(cells, "") != "" {
			columns = append(columns, append([]string{head}, cells...))
		}
	}
	add(metricTitle(metric), lists.Map(s.tests, func(t suiteTest) string { return human.Clean(t.Test) }))
	for i, system := range s.systems {
		add(system.title, tablefit.Align(lists.Map(s.tests, func(t suiteTest) tablefit.Cell { return t.figureCell(i, metric, notes) })))
		add("change", s.changeCells(i, metric))
		add(intervalHead, lists.Map(s.tests, func(t suiteTest) string { return t.intervalCell(i, metric) }))
	}
	if metric == s.Primary {
		if runs := lists.Map(s.measured(), suiteTest.runsCell); len(slices.Compact(runs)) > 1 {
			add("runs", lists.Map(s.tests, suiteTest.runsCell))
		}
	}
	add("gates", lists.Map(s.tests, func(t suiteTest) string { return t.gatesCell(metric) }))
	width := view.Width
	grid := fittedTests(columns, width)
	if width > 0 && (tablefit.Width(grid) > width || len(grid) > len(columns[0])) {
		grid = fittedTests(lists.Where(columns, func(column []string) bool { return column[0] != intervalHead }), width)
	}
	t := human.NewTable(grid[0]...)
	t.Rows = grid[1:]
	return t
}

// soleRunTable returns a row for each test of the only system, with its mainMetrics, its errors and its gates.
func (s *suite) soleRunTable(notes *headline, view output.View) *human.Table {
	names := lists.Map(s.tests, func(t suiteTest) string { return human.Clean(t.Test) })
	columns := [][]string{append([]string{s.systems[0].title}, names...)}
	for _, metric := range s.mainMetrics() {
		cells := tablefit.Align(lists.Map(s.tests, func(t suiteTest) tablefit.Cell { return t.figureCell(0, metric, notes) }))
		columns = append(columns, append([]string{metricTitle(metric)}, cells...))
	}
	columns = append(columns, append([]string{"errors"}, lists.Map(s.tests, suiteTest.errorsCell)...))
	if len(s.Gates) > 0 {
		outcomes := lists.Map(s.tests, func(t suiteTest) string {
			outcome, _ := gate.Cells(t.Gates)
			return outcome.Text
		})
		columns = append(columns, append([]string{"gates"}, outcomes...))
	}
	grid := fittedTests(columns, view.Width)
	t := human.NewTable(grid[0]...)
	t.Rows = grid[1:]
	return t
}

// withShortUnits shortens a rate or an interval. Markdown needs the room for its bars and escapes.
func withShortUnits(cell string) string {
	if strings.HasSuffix(cell, " %") {
		return strings.Replace(cell, " % … ", "…", 1)
	}
	return strings.Replace(cell, " ops/s", "/s", 1)
}

func (t suiteTest) figureCell(system int, metric string, notes *headline) tablefit.Cell {
	if t.columns[system] == nil {
		return tablefit.Cell{Text: tablefit.Phrases{"no run"}}
	}
	shown := notes.figureCell(t.columns[system], metric).printed()
	return tablefit.Cell{Text: shown.Text, Mark: shown.Mark}
}

// changeCells returns the changes of a system, padded so that their marks stand below each other.
func (s *suite) changeCells(system int, metric string) []string {
	changes := lists.Map(s.tests, func(t suiteTest) *compare.Change { return t.change(system, metric) })
	texts := make([]string, len(changes))
	for i, change := range changes {
		if hasRatio(change) {
			texts[i] = changeText(change.Ratio)
		}
	}
	width := widest(texts)
	for i, text := range texts {
		if text != "" {
			texts[i] = fmt.Sprintf("%s %*s", changeMark(changes[i]), width, text)
		}
	}
	return texts
}

func (t suiteTest) intervalCell(system int, metric string) string {
	if interval := orZero(t.change(system, metric)).Interval; interval != nil {
		return intervalText(interval)
	}
	return ""
}

func (t suiteTest) runsCell() string {
	return strings.Join(slices.Compact(lists.Map(t.Sides, func(s compare.Summary) string { return fmt.Sprint(s.Runs) })), "+")
}

// errorsCell counts the errors of the first system.
func (t suiteTest) errorsCell() string {
	if t.columns[0] == nil {
		return human.None
	}
	return human.Count(assess.Counts(t.columns[0].records).Errors)
}

func (t suiteTest) gatesCell(metric string) string {
	outcome, _ := gate.Cells(t.gatesOn(metric))
	return outcome.Text
}

func widest(texts []string) int { return slices.Max(lists.Map(texts, displaywidth.String)) }

// fittedTests returns the lines of a table. If they exceed a width other than 0, the heads and the names
// of tests go on in further lines. If that is not enough, the terminal folds the table.
func fittedTests(columns [][]string, width int) [][]string {
	rooms := lists.Map(columns, widest)
	grid := linesOf(columns, rooms)
	for room := width; room >= tablefit.LeastRoom && tablefit.Width(grid) > width; room-- {
		rooms[0] = room
		for i, column := range columns[1:] {
			rooms[1+i] = max(room, widest(column[1:]))
		}
		grid = linesOf(columns, rooms)
	}
	return grid
}

// linesOf turns columns into lines. A cell that exceeds the room of its column takes several.
func linesOf(columns [][]string, rooms []int) (lines [][]string) {
	for row := range columns[0] {
		first := len(lines)
		for i, column := range columns {
			parts := []string{column[row]}
			if displaywidth.String(column[row]) > rooms[i] {
				parts = brokenName(column[row], rooms[i])
			}
			for n, part := range parts {
				if first+n == len(lines) {
					lines = append(lines, slices.Repeat([]string{tablefit.Blank}, len(columns)))
				}
				lines[first+n][i] = part
			}
		}
	}
	return lines
}

// brokenName is like tablefit.Phrases.Wrap, but divides a name without spaces after its hyphens.
func brokenName(name string, width int) []string {
	if strings.Contains(name, " ") {
		return phrasesOf(name).Wrap(width)
	}
	lines := phrasesOf(strings.ReplaceAll(name, "-", "-"+softBreak)).Wrap(width)
	return lists.Map(lines, func(line string) string { return strings.ReplaceAll(line, " ", "") })
}

// suiteFootnotes returns the footnotes of a table. One whose words vary quotes only its first cell.
func suiteFootnotes(notes *headline) []human.Line {
	return lists.Map(notes.footnotes, func(f *footnote) human.Line {
		first := f.texts[0]
		if slices.ContainsFunc(f.texts, func(other quoted) bool { return other.text != first.text }) {
			first.text = "for example: " + first.text
		}
		return (&footnote{mark: f.mark, texts: []quoted{first}}).line()
	})
}

// pictures shows the changes of a metric with their intervals, for each candidate.
func (s *suite) pictures(metric string) (all []human.Picture) {
	for i, system := range s.systems {
		pair := &compare.Pair{Base: s.systems[0].title, Other: system.title}
		var names []string
		for _, t := range s.sortedBy(metric).tests {
			if change := t.change(i, metric); change != nil {
				pair.Changes = append(pair.Changes, *change)
				names = append(names, t.Test)
			}
		}
		all = append(all, changePictures(pair, names, metricTitle(metric)+" in each test", s.Confidence)...)
	}
	return all
}
