package page

import (
	"cmp"
	"unicode/utf8"

	"slotbench/internal/text/human"
)

// table is a human.Table that is ready for the template.
type table struct {
	Caption string // for screen readers
	Head    []cell
	Rows    [][]cell
	Main    map[int]bool // the rows in bold
}

// cell is a text with its CSS class.
type cell struct{ Text, Class string }

// maxUnbroken is the length of the longest text that is kept on one line.
const maxUnbroken = 24

// newTable returns a table for the template, or nil if t is nil.
func newTable(caption string, t *human.Table) *table {
	if t == nil {
		return nil
	}
	view := &table{Caption: cmp.Or(caption, "Results"), Head: cells(t.Columns, t.Heads(), true), Main: map[int]bool{}}
	for _, row := range t.Main {
		view.Main[row] = true
	}
	for _, row := range t.Rows {
		view.Rows = append(view.Rows, cells(t.Columns, row, len(t.Main) == 0))
	}
	return view
}

// cells returns a row. In the main table, units may go below their numbers, so that all systems fit a phone.
func cells(columns []human.Column, texts []string, keepUnits bool) (row []cell) {
	for i, text := range texts {
		c := cell{Text: text}
		if kind := columns[i].Kind; kind == human.TextColumn || (kind == human.NumberColumn && keepUnits) { // a name must be copied as it is
			c.Text = human.KeepUnits(text)
		}
		switch {
		case columns[i].Kind == human.NumberColumn:
			c.Class = "n"
		case utf8.RuneCountInString(text) > maxUnbroken:
			c.Class = "long"
		}
		row = append(row, c)
	}
	return row
}
