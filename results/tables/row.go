package tables

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// SheetName names the main table without its empty columns, whose format is csv-table.
const SheetName = "table"

// Row is a run, a system or a point in the main table of CSV.
type Row struct {
	// Fields may be in any order. Of several with one name, the column has the first value and the first bound.
	Fields []human.Field
	// csv-table is for people, so its texts are those of the screen: Heading is its name, and
	// Shown replaces the Fields of the same names, as "key by key" does "key-by-key".
	Heading string
	Shown   []human.Field
}

// With returns the row with another value in a column.
func (r Row) With(column string, value any) Row {
	r.Fields = slices.Concat([]human.Field{{Name: column, Value: value}}, r.Fields)
	return r
}

// Summary returns the row in all Columns.
func (r Row) Summary() []human.Field { return r.in(Columns()) }

// in returns the row in some columns, which include "bounds".
func (r Row) in(columns []string) []human.Field {
	byName := map[string]human.Field{}
	for _, f := range r.Fields {
		if first, seen := byName[f.Name]; seen {
			f.Value = first.Value
			f.Bound = cmp.Or(first.Bound, f.Bound)
		}
		byName[f.Name] = f
	}
	row := lists.Map(columns, func(name string) human.Field {
		return human.Field{Name: name, Value: byName[name].Value, Bound: byName[name].Bound}
	})
	human.FieldNamed(row, "bounds").Value = BoundsOf(row)
	return row
}

// MainTable returns rows as csv, which is csv-summary, and as csv-table.
//
// Some columns cannot be in a fixed header, since their names depend on the result, as migration_2_s does.
// Only csv-table has them.
func MainTable(rows []Row) []human.Section {
	shared := Columns()
	all := append([]string{"name"}, lists.Where(shared, func(name string) bool { return name != "name" })...)
	for _, r := range rows {
		for _, f := range r.Fields {
			if !slices.Contains(all, f.Name) {
				all = append(all, f.Name)
			}
		}
	}
	summary := &human.Table{Name: human.Summary}
	sheet := &human.Table{Name: SheetName}
	for _, r := range rows {
		summary.Data = append(summary.Data, r.in(shared))
		r.Fields = slices.Concat(r.Shown, r.Fields)
		sheet.Data = append(sheet.Data, r.With("name", r.Heading).in(all))
	}
	for i, filled := range output.FilledColumns(sheet.Data) {
		for _, name := range []string{"bounds", "footnotes"} { // an empty cell says that the figures hold as they are
			if human.FieldNamed(filled, name) == nil {
				filled = append(filled, human.Field{Name: name})
			}
		}
		sheet.Data[i] = filled
	}
	return []human.Section{{Only: human.InCSV, Table: summary}, {Only: human.InCSV, Table: sheet}}
}
