// Package tablefit lays out a table of results with a column for each system, and narrows it to the
// width of a terminal. It returns lines of cells for a human.Table. It prints nothing, and does
// not know what the results mean.
//
// A cell has a text, the marks of its footnotes, and a change against a baseline:
//
//	              Redis         Valkey
//	throughput  9,177/s  9,810/s* +7 %
//
// [Fit] takes these steps, until the table is narrow enough:
//
//  1. It continues heads and cells in further lines, in ever narrower columns, down to [LeastRoom].
//  2. It gives the changes rows of their own, and tries the same again.
//
// If neither suffices, it returns the narrowest table, which package human then folds.
package tablefit

import (
	"slices"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
)

// LeastRoom is the width below which a column is not worth narrowing.
const LeastRoom = 13

// ColumnGap is the number of spaces between two columns on a terminal.
const ColumnGap = 2

// Head is the head of a column. Each of its elements begins a new line.
type Head []Phrases

// Row is a row of the table. All rows have a cell for each column.
type Row struct {
	Title string
	Cells []Cell
}

// Lines returns a line for each row: its title, and then its aligned cells.
func Lines(rows []Row) [][]string {
	lines := lists.Map(rows, func(r Row) []string { return []string{r.Title} })
	if len(rows) == 0 {
		return lines
	}
	for column := range rows[0].Cells {
		cells := lists.Map(rows, func(r Row) Cell { return r.Cells[column] })
		for i, text := range Align(cells) {
			lines[i] = append(lines[i], text)
		}
	}
	return lines
}

// LinesBeside is like Lines, but narrows the cells to leave room for a further column of
// otherWidth. A line that continues a row has no title. If either width is 0, nothing is narrowed.
func LinesBeside(rows []Row, otherWidth, width int) [][]string {
	lines := Lines(rows)
	if otherWidth == 0 {
		return lines
	}
	for room := width; room >= LeastRoom && Width(lines)+ColumnGap+otherWidth > width; room-- {
		lines = Lines(wrapRows(rows, room))
	}
	return lines
}

// Fit returns the lines of the heads and the rows, with the columns narrowed as little as a width allows.
func Fit(heads []Head, rows []Row, width int) (lines [][]string) {
	titleWidth := slices.Max(lists.Map(rows, func(r Row) int { return displaywidth.String(r.Title) }))
	mostRoom := max(LeastRoom, (width-titleWidth-1)/len(heads)-ColumnGap)
	for _, layout := range [][]Row{rows, withChangesBelow(rows)} {
		for room := mostRoom; room >= LeastRoom; room-- {
			lines = append(wrapHeads(heads, room), Lines(wrapRows(layout, room))...)
			if Width(lines) <= width {
				return lines
			}
		}
	}
	return lines
}

// wrapHeads returns the heads in as many lines as they need. The column of the titles stays empty.
func wrapHeads(heads []Head, room int) (lines [][]string) {
	for column, head := range heads {
		var parts []string
		for _, phrases := range head {
			parts = append(parts, phrases.Wrap(room)...)
		}
		for n, part := range parts {
			if n == len(lines) {
				lines = append(lines, make([]string, 1+len(heads)))
			}
			lines[n][1+column] = part
		}
	}
	return lines
}

// wrapRows continues the cells that lack the room in further rows, which have no title.
func wrapRows(rows []Row, room int) (wrapped []Row) {
	const markWidth = 1
	for _, r := range rows {
		first := len(wrapped)
		wrapped = append(wrapped, Row{Title: r.Title, Cells: slices.Clone(r.Cells)})
		for column, c := range r.Cells {
			if len(c.Text) <= 1 { // a number stays with its unit
				continue
			}
			for n, part := range c.Text.Wrap(room - markWidth) {
				if first+n == len(wrapped) {
					wrapped = append(wrapped, blankRow(len(r.Cells)))
				}
				wrapped[first+n].Cells[column].Text = Phrases{part}
			}
		}
	}
	return wrapped
}

func blankRow(columns int) Row {
	return Row{Cells: slices.Repeat([]Cell{{Text: Phrases{Blank}}}, columns)}
}

// withChangesBelow gives the changes of each row a row of their own.
func withChangesBelow(rows []Row) (split []Row) {
	withoutChange := func(c Cell) Cell { return Cell{Text: c.Text, Mark: c.Mark} }
	onlyChange := func(c Cell) Cell { return Cell{Text: Phrases{c.Change}} }
	for _, r := range rows {
		split = append(split, Row{Title: r.Title, Cells: lists.Map(r.Cells, withoutChange)})
		if slices.ContainsFunc(r.Cells, func(c Cell) bool { return c.Change != "" }) {
			split = append(split, Row{Title: "  change", Cells: lists.Map(r.Cells, onlyChange)})
		}
	}
	return split
}
