package report

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// maxSideBySide is the largest number of systems that get a column each. More get a row each.
const maxSideBySide = 6

// boundLead matches the words that the ≥ in a cell makes needless.
var boundLead = regexp.MustCompile(`^\S+ is only a lower bound, since `)

// section returns the table with its footnotes, for a terminal of some width or, with 0, for any medium.
func (h *headline) section(width int) human.Section {
	rows := h.rows()
	s := human.Section{ID: sectionHeadline, Layout: human.Large, Lead: human.Say(h.loadText())}
	grid := [][]string{append([]string{""}, lists.Map(h.columns, func(c *column) string { return c.name })...)}
	for _, r := range rows {
		grid = append(grid, []string{r.title})
	}
	for i := range h.columns {
		for j, text := range aligned(lists.Map(rows, func(r row) cell { return r.cells[i] })) {
			grid[1+j] = append(grid[1+j], text)
		}
	}
	switch {
	case len(h.columns) == 1:
		grid[0] = append(grid[0], "")
		for j, r := range rows {
			grid[1+j] = append(grid[1+j], h.columns[0].remark(r.metric))
		}
	case len(h.columns) > maxSideBySide:
		grid = transposed(grid)
	case width > 0 && gridWidth(grid) > width:
		grid = slices.Concat(lists.Map(grid, stacked)...)
	}
	s.Table = human.NewTable(grid[0]...)
	s.Table.Rows = grid[1:]
	if len(h.columns) == 1 {
		s.Table = s.Table.Texts(2).WithoutEmpty()
	}
	for i, text := range h.footnotes {
		s.Notes = append(s.Notes, human.Line{Text: footnoteMark(i) + " " + withoutScript(boundLead.ReplaceAllString(text, "")), Tone: human.Fair})
	}
	legend := changesLegend(rows)
	if legend == nil && !h.isOneRun() && slices.ContainsFunc(rows, func(r row) bool { return r.metric == "skew" }) {
		legend = human.Say("Slot skew: requests of the busiest node / mean of all nodes.")
	}
	s.Notes = append(s.Notes, legend...)
	return s
}

// aligned returns the texts of a column's cells, padded so that marks and changes stand
// to the right of all figures.
func aligned(cells []cell) []string {
	var markWidth, changeWidth, figureWidth int
	for _, c := range cells {
		markWidth = max(markWidth, displaywidth.String(c.mark))
		if c.change != "" {
			changeWidth = max(changeWidth, 1+displaywidth.String(c.change))
			figureWidth = max(figureWidth, displaywidth.String(c.text))
		}
	}
	for _, c := range cells {
		figureWidth = max(figureWidth, displaywidth.String(c.text)-changeWidth)
	}
	return lists.Map(cells, func(c cell) string {
		text := fmt.Sprintf("%s%-*s", cmp.Or(c.text, human.None), markWidth, c.mark)
		if displaywidth.String(c.text) > figureWidth { // longer words may take the room of the changes
			return text
		}
		return fmt.Sprintf("%s%*s", text, changeWidth, c.change)
	})
}

// changesLegend explains the changes in the cells, if there are any.
func changesLegend(rows []row) []human.Line {
	var changes string
	for _, r := range rows {
		for _, c := range r.cells {
			changes += c.change
		}
	}
	if changes == "" {
		return nil
	}
	text := "Changes are against the first system. ~: not significant."
	if strings.Contains(changes, "?") {
		text += " ?: no conclusion."
	}
	return human.Say(text)
}

func transposed(grid [][]string) [][]string {
	turned := make([][]string, len(grid[0]))
	for i := range turned {
		turned[i] = lists.Map(grid, func(line []string) string { return strings.TrimSpace(line[i]) })
	}
	return turned
}

// gridWidth returns the columns that a table takes on a terminal.
func gridWidth(grid [][]string) int {
	const gap = 2
	width := -1 // the last gap is not printed
	for i := range grid[0] {
		width += gap + slices.Max(lists.Map(grid, func(line []string) int { return displaywidth.String(line[i]) }))
	}
	return width
}

// stacked makes a row narrower: what follows a comma in a cell goes into a further row.
func stacked(line []string) (lines [][]string) {
	for column, text := range line {
		trimmed := strings.TrimRight(text, " ")
		for i, part := range strings.Split(trimmed, ", ") {
			if i == len(lines) {
				lines = append(lines, make([]string, len(line)))
			}
			lines[i][column] = part + text[len(trimmed):]
		}
	}
	return lines
}
