package tables

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
)

// SheetName names the table that leads a report of runs, whose format is csv-table.
const SheetName = "table"

// Value is a number or a text that a cell of that table shows.
type Value struct {
	Column string // in CSV, with its unit
	Of     any    // as in human.Field
	Bound  string // the kind of a figure that is no plain measurement, or ""
}

// FigureValue returns the value of a figure.
func FigureValue(f assess.Figure) Value {
	v := Value{Column: assess.Column(f.Metric), Of: If(f.IsShown(), f.Value)}
	if f.Known && f.Kind != assess.Measured {
		v.Bound = f.Kind
	}
	return v
}

// Bounded returns an entry of the column "bounds", or none for a plain measurement.
func (v Value) Bounded() []string {
	if v.Bound == "" {
		return nil
	}
	return []string{v.Column + ":" + strings.ReplaceAll(v.Bound, " ", "_")}
}

// Sheet is that table as CSV, with a row for each system. The name and the numbers come before
// all texts, so that a spreadsheet can chart them as they are.
type Sheet []SheetRow

// SheetRow is a system, or a point of a sweep.
type SheetRow struct {
	Name              string
	fields            []human.Field
	bounds, footnotes []string
}

// Put sets a value in a row, with the codes of its footnotes. Columns keep the order of their first values.
func (s Sheet) Put(row int, v Value, footnotes ...string) {
	at := slices.IndexFunc(s[row].fields, func(f human.Field) bool { return f.Name == v.Column })
	if at < 0 {
		at = len(s[row].fields)
		_, isText := v.Of.(string)
		for i := range s {
			s[i].fields = append(s[i].fields, human.Field{Name: v.Column, Added: isText})
		}
	}
	own := &s[row]
	own.fields[at].Value = v.Of
	own.bounds = append(own.bounds, v.Bounded()...)
	own.footnotes = append(own.footnotes, lists.Map(footnotes, func(code string) string { return v.Column + ":" + code })...)
}

// Section returns the sheet as a part of a document.
func (s Sheet) Section() human.Section {
	t := human.NewTable("").Named(SheetName)
	for _, row := range s {
		t.PutHidden(human.Text("name", row.Name), human.Cell{Fields: row.fields}.
			WithAdded("bounds", strings.Join(row.bounds, " ")).WithAdded("footnotes", strings.Join(row.footnotes, " ")))
	}
	return human.Section{Table: t}
}

// Mark returns the mark of a table's footnote. Raised digits would read as powers of the unit.
func Mark(index int) string {
	if marks := strings.Split("*†‡§¶", ""); index < len(marks) {
		return marks[index]
	}
	return fmt.Sprintf("[%d]", index+1)
}
