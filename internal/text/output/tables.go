package output

import (
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

// tablePrefix and the name of a table make its format.
const tablePrefix = "csv-"

// noticesColumn is in every row of a summary, since rows get filtered and appended.
const noticesColumn = "notices"

// WithTables returns the standard formats and those of the named tables. A command
// checks its flag against them before it has a report.
func WithTables(names ...string) []string {
	return ordered(slices.Concat(Standard, lists.Map(names, tableFormat)))
}

func tableFormat(name string) string { return tablePrefix + name }

// tableFormats returns the formats of a document's tables.
func tableFormats(doc *human.Document) []string {
	return ordered(lists.Map(doc.NamedTables(), func(t *human.Table) string { return tableFormat(t.Name) }))
}

// Rows returns the rows of a report's table with a name, or nil.
func Rows(r Report, name string) [][]human.Field {
	if r.Document == nil {
		return nil
	}
	return rowsIn(r.Document(View{Medium: human.InCSV}), tableFormat(name))
}

func rowsIn(doc *human.Document, format string) (rows [][]human.Field) {
	for _, t := range doc.NamedTables() {
		if tableFormat(t.Name) == format {
			rows = append(rows, t.Data...)
		}
	}
	return rows
}

// writeTable writes the tables of a document that have a format.
func writeTable(w io.Writer, doc *human.Document, format string) error {
	rows := rowsIn(doc, format)
	if len(rows) == 0 {
		return fmt.Errorf("format %q: this result has no such rows; it has %s", format, human.Enumerate(tableFormats(doc), "and"))
	}
	if format == CSVSummary {
		for i, row := range rows {
			if human.FieldNamed(row, noticesColumn) == nil {
				rows[i] = append(slices.Clip(row), NoticeCodes(doc.Notices))
			}
		}
	}
	return WriteFields(w, rows)
}

// WriteFields writes rows as CSV, with a column for each field that any of them has.
func WriteFields(w io.Writer, rows [][]human.Field) error {
	return WriteCSV(w, sheet(rows))
}

// Fields returns the cells of a flattened struct for WriteFields.
func (row Cells) Fields() []human.Field {
	return lists.Map(row, func(c Cell) human.Field { return human.Field{Name: c.Name, Value: c.Text} })
}

// NoticeCodes returns the codes of the prominent notices as the last field of a summary's
// row. A row without that field gets those of its document.
func NoticeCodes(notices notice.List) human.Field {
	return human.Field{Name: noticesColumn, Value: strings.Join(notice.Merge(notices).Prominent().Codes(), " ")}
}

// sheet returns a header with the names of all fields, and the rows below it.
func sheet(rows [][]human.Field) [][]string {
	header := headerOf(rows)
	lines := [][]string{header}
	for _, row := range rows {
		line := make([]string, len(header))
		for _, f := range row {
			line[slices.Index(header, f.Name)] = fieldText(f.Value)
		}
		lines = append(lines, line)
	}
	return lines
}

// headerOf returns the names of all fields, in the order in which they first appear.
func headerOf(rows [][]human.Field) (header []string) {
	for _, row := range rows {
		for _, f := range row {
			if !slices.Contains(header, f.Name) {
				header = append(header, f.Name)
			}
		}
	}
	return header
}

// fieldText returns the value of a human.Field as a cell.
func fieldText(value any) string {
	v := reflect.Indirect(reflect.ValueOf(value))
	if !v.IsValid() {
		return ""
	}
	if t, ok := v.Interface().(time.Time); ok {
		if t.IsZero() {
			return ""
		}
		return t.UTC().Format(time.RFC3339)
	}
	if v.Kind() == reflect.String {
		return human.Clean(v.String())
	}
	return scalarText(v)
}

// FilledColumns returns rows without the columns whose cells are all empty.
func FilledColumns(rows [][]human.Field) [][]human.Field {
	filled := map[string]bool{}
	for _, row := range rows {
		for _, f := range row {
			filled[f.Name] = filled[f.Name] || fieldText(f.Value) != ""
		}
	}
	return lists.Map(rows, func(row []human.Field) []human.Field {
		return lists.Where(row, func(f human.Field) bool { return filled[f.Name] })
	})
}
