package trial

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Table prints aligned columns on standard output. In its header and in the format
// of a row, tabs separate the cells.
type Table struct {
	lines  [][]string // not printed yet
	widths []int
	live   bool
}

// NewTable returns a table that collects rows until Print.
func NewTable(header string) *Table {
	t := &Table{}
	t.Row("%s", header)
	return t
}

// LiveTable returns a table that prints each row at once, for rows that take long.
// Spaces in the header make room for wide cells.
func LiveTable(header string) *Table {
	t := &Table{live: true}
	t.Row("%s", header)
	return t
}

// Row adds a formatted row. One without a tab is a line of text across the columns.
func (t *Table) Row(format string, args ...any) {
	t.Cells(strings.Split(fmt.Sprintf(format, args...), "\t")...)
}

// Cells adds a row.
func (t *Table) Cells(cells ...string) {
	for i, cell := range cells {
		if i == len(t.widths) {
			t.widths = append(t.widths, 0)
		}
		if len(cells) > 1 {
			t.widths[i] = max(t.widths[i], utf8.RuneCountInString(cell))
		}
	}
	t.lines = append(t.lines, cells)
	if t.live {
		t.Print()
	}
}

// Print prints the rows that were added since the last call.
func (t *Table) Print() {
	for _, cells := range t.lines {
		line := ""
		for i, cell := range cells {
			line += fmt.Sprintf("%-*s  ", t.widths[i], cell)
		}
		fmt.Println(strings.TrimRight(line, " "))
	}
	t.lines = nil
}
