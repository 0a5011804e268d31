package human

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
)

// ColumnKind is the kind of a column's content. It determines the alignment, and
// whether cells may be wrapped.
type ColumnKind int

// The kinds of columns.
const (
	NumberColumn ColumnKind = iota // a figure or nothing, aligned right
	TextColumn                     // text; wrapped if this is the last column
	NameColumn                     // a user-supplied name, such as a key; never wrapped
)

// Column is a column of a table. If no column has a header, the table is shown
// without a header row.
type Column struct {
	Head string
	Kind ColumnKind

	shortens bool // see Table.Shortening
}

// Shortens reports whether a terminal may shorten the column's cells; see Table.Shortening.
func (c Column) Shortens() bool { return c.shortens }

// Table holds rows of cells. Each row has as many cells as there are columns.
type Table struct {
	Columns []Column
	Rows    [][]string
	Main    []int     // the rows that a page shows in bold
	Name    string    // see Named
	Data    [][]Field // the rows of its CSV
}

// NewTable returns a table with the given headers. The first column contains
// text, the others numbers. The methods Texts, Names and Numbers change the
// kinds of columns.
func NewTable(heads ...string) *Table {
	t := &Table{Columns: lists.Map(heads, func(head string) Column { return Column{Head: head} })}
	return t.Texts(0)
}

// Facts returns a table without headers. Each row has a name and some text.
func Facts() *Table { return NewTable("", "").Texts(1) }

// Figures returns a table without headers. Each row has a name, a figure and
// its explanation.
func Figures() *Table { return NewTable("", "", "").Texts(2) }

// Texts sets the kind of the given columns to TextColumn.
func (t *Table) Texts(columns ...int) *Table { return t.setKind(TextColumn, columns) }

// Names sets the kind of the given columns to NameColumn.
func (t *Table) Names(columns ...int) *Table { return t.setKind(NameColumn, columns) }

// Numbers sets the kind of the given columns to NumberColumn.
func (t *Table) Numbers(columns ...int) *Table { return t.setKind(NumberColumn, columns) }

func (t *Table) setKind(kind ColumnKind, columns []int) *Table {
	for _, i := range columns {
		t.Columns[i].Kind = kind
	}
	return t
}

// Add adds a row only for people, such as a total. Put adds one to the CSV too.
func (t *Table) Add(cells ...string) {
	if len(cells) != len(t.Columns) {
		panic(fmt.Sprintf("human: a row of %d cells in a table of %d columns", len(cells), len(t.Columns)))
	}
	t.Rows = append(t.Rows, cells)
}

// Without returns the table without the given columns.
func (t *Table) Without(columns ...int) *Table {
	keep := make([]int, 0, len(t.Columns))
	for i := range t.Columns {
		if !slices.Contains(columns, i) {
			keep = append(keep, i)
		}
	}
	return t.only(keep)
}

// WithoutEmpty returns the table without columns whose cells are all empty.
func (t *Table) WithoutEmpty() *Table {
	var filled []int
	for i := range t.Columns {
		if slices.ContainsFunc(t.Rows, func(row []string) bool { return row[i] != "" }) {
			filled = append(filled, i)
		}
	}
	return t.only(filled)
}

// Heads returns the column headers, or nil if all are empty.
func (t *Table) Heads() []string {
	if !slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Head != "" }) {
		return nil
	}
	return lists.Map(t.Columns, func(c Column) string { return c.Head })
}

// only returns a table that shows the given columns. Its CSV keeps all.
func (t *Table) only(columns []int) *Table {
	return &Table{
		Columns: pick(t.Columns, columns),
		Rows:    lists.Map(t.Rows, func(row []string) []string { return pick(row, columns) }),
		Main:    t.Main,
		Name:    t.Name,
		Data:    t.Data,
	}
}

// pick returns the elements with the given indices.
func pick[T any](list []T, indices []int) []T {
	return lists.Map(indices, func(i int) T { return list[i] })
}

func (t *Table) empty() bool { return t == nil || len(t.Rows) == 0 }

func (t *Table) cleaned() *Table {
	if t.empty() {
		return nil
	}
	return &Table{
		Columns: lists.Map(t.Columns, func(c Column) Column { return Column{Clean(c.Head), c.Kind, c.shortens} }),
		Rows:    lists.Map(t.Rows, func(row []string) []string { return lists.Map(row, Clean) }),
		Main:    t.Main,
	}
}

// formulaBytes holds the characters that can start a spreadsheet formula.
const formulaBytes = "=+-@\t\r"

// SheetText prepares user-supplied text for a CSV cell. It puts an
// apostrophe before text that a spreadsheet would run as a formula. Text that
// already begins with an apostrophe gets another one, so that readers can
// always remove one.
func SheetText(text string) string {
	if text != "" && (text[0] == '\'' || strings.IndexByte(formulaBytes, text[0]) >= 0) {
		return "'" + text
	}
	return text
}
