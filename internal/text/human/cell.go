package human

import (
	"slices"

	"slotbench/internal/base/lists"
)

// Cell is a cell of a table: its text for people, and the values behind it for CSV.
type Cell struct {
	Text   string
	Fields []Field
}

// Field is a value in a column of CSV.
type Field struct {
	// Name is the column's name, in snake case and ending with the unit: p99_us.
	Name string
	// Value is a number, string, bool or time.Time, or a pointer to one. It is unknown,
	// and its cell empty, if it is nil, not finite, or the zero time.
	Value any
	Bound string // the kind of a value that is no plain measurement, such as "at least", or ""
}

// FieldNamed returns a field of a row, or nil.
func FieldNamed(row []Field, name string) *Field {
	return lists.Find(row, func(f *Field) bool { return f.Name == name })
}

// Shown returns a cell that is only for people.
func Shown(text string) Cell { return Cell{Text: text} }

// Text returns a cell that has the same text in all formats.
func Text(name, text string) Cell { return Shown(text).With(name, text) }

// Value returns a cell whose value people see formatted: Value("p99_us", p99, Micros).
func Value[T any](name string, value T, format func(T) string) Cell {
	return Shown(format(value)).With(name, value)
}

// OptionalValue is like Value, for a value that is nil if it was not measured.
func OptionalValue[T any](name string, value *T, format func(T) string) Cell {
	return Shown(Optional(value, format)).With(name, value)
}

// With returns the cell with a further column of CSV, such as the bound of an interval,
// or the whole name of a key whose text is shortened.
func (c Cell) With(name string, value any) Cell {
	c.Fields = append(slices.Clip(c.Fields), Field{Name: name, Value: value})
	return c
}

// Summary is the name of the table that holds a report's answer.
const Summary = "summary"

// Named makes the table available as the format csv-NAME. The tables of a document that
// have the same name become one CSV.
func (t *Table) Named(name string) *Table {
	t.Name = name
	return t
}

// Put adds a row for people and for CSV. A table without headers lists properties of
// one thing, so all its rows together are one row of CSV.
func (t *Table) Put(cells ...Cell) {
	t.Add(lists.Map(cells, func(c Cell) string { return c.Text })...)
	if t.Heads() == nil && len(t.Data) > 0 {
		t.Data[0] = append(t.Data[0], fieldsOf(cells)...)
		return
	}
	t.PutHidden(cells...)
}

// PutHidden adds a row only to the CSV, such as one beyond those that people are shown.
func (t *Table) PutHidden(cells ...Cell) { t.Data = append(t.Data, fieldsOf(cells)) }

func fieldsOf(cells []Cell) (fields []Field) {
	for _, c := range cells {
		fields = append(fields, c.Fields...)
	}
	return fields
}

// NamedTables returns the tables that have rows for CSV, whichever media show them.
func (d *Document) NamedTables() []*Table { return namedTables(d.Sections) }

func namedTables(sections []Section) (tables []*Table) {
	for _, s := range sections {
		if s.Table != nil && s.Table.Name != "" && len(s.Table.Data) > 0 {
			tables = append(tables, s.Table)
		}
		tables = append(tables, namedTables(s.Details)...)
	}
	return tables
}
