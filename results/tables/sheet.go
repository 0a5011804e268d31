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

// The IDs of the sections around that table.
const (
	ConditionsID  = "conditions"   // the load and the CPUs
	MainFiguresID = "main-figures" // the tiles or bars of a page
	HeadlineID    = "headline"     // the table itself
	HintsID       = "hints"        // below it
	ConclusionID  = "conclusion"   // of a comparison
)

// FigureField returns a figure in the column of its metric.
func FigureField(f assess.Figure) human.Field {
	m := assess.Named(f.Metric)
	field := human.Field{Name: m.Column(), Value: If(f.IsShown(), f.Value), Bound: f.Bound()}
	if m.IsAppended() {
		field.Added = true
		field.Wave = appendedWave
	}
	if m.OnlyColumn {
		field.Wave = onlyColumnWave
	}
	if followsTest(field.Name) {
		field.Wave = afterTestWave
	}
	return field
}

// The waves in which the sheet has gained columns.
const (
	supplementWave    = iota + 1 // see Sheet.Supplement
	appendedWave                 // assess.Appended
	onlyColumnWave               // those of them with OnlyColumn
	EachMigrationWave            // the figures of each of several migrations
	TrailingLoadWave             // the columns of the load among TrailingColumns
	testWave                     // TestColumn
	afterTestWave                // see WithTest
	TailWave                     // the maximum, and percentiles that a comparison has on request
	CollectedTestWave            // TestColumn in the rows that are collected from several folders
	EvictionWave                 // the keys that were evicted
)

// The footnote of a percentile that is shown although few requests were slower.
const (
	FewSamples     = "few_samples"
	FewSamplesNote = "too few requests for this percentile: measure for longer"
)

// BoundsOf returns the column "bounds" of a row, which names the values that are no plain measurements.
func BoundsOf(row []human.Field) string {
	bounded := lists.Where(row, func(f human.Field) bool { return f.Bound != "" })
	return strings.Join(lists.Map(bounded, func(f human.Field) string { return f.Name + ":" + strings.ReplaceAll(f.Bound, " ", "_") }), " ")
}

// Sheet is that table as CSV, with a row for each system. The name and the numbers come before
// all texts, so that a spreadsheet can chart them as they are. Only Added values follow the texts.
type Sheet []SheetRow

// SheetRow is a system, or a point of a sweep.
type SheetRow struct {
	Name          string
	fields, added []human.Field
	footnotes     []string
}

// Put sets a value in a row, with the codes of its footnotes. Columns keep the order of their first values.
func (s Sheet) Put(row int, v human.Field, footnotes ...string) {
	own := &s[row]
	if human.FieldNamed(*own.listFor(v), v.Name) == nil {
		_, isText := v.Value.(string)
		for i := range s {
			list := s[i].listFor(v)
			*list = append(*list, human.Field{Name: v.Name, Added: v.Added || isText, Wave: v.Wave})
		}
	}
	field := human.FieldNamed(*own.listFor(v), v.Name)
	field.Value = v.Value
	field.Bound = v.Bound
	own.footnotes = append(own.footnotes, lists.Map(footnotes, func(code string) string { return v.Name + ":" + code })...)
}

// Supplement is like Put for a value that follows the columns of the table itself, which must be
// complete. It does nothing if the value is among those.
func (s Sheet) Supplement(row int, v human.Field, footnotes ...string) {
	column := human.FieldNamed(slices.Concat(s[row].fields, s[row].added), v.Name)
	v.Wave = max(v.Wave, supplementWave)
	if column != nil && column.Wave != v.Wave {
		return
	}
	v.Added = true
	s.Put(row, v, footnotes...)
}

func (r *SheetRow) listFor(v human.Field) *[]human.Field {
	if v.Added {
		return &r.added
	}
	return &r.fields
}

// Section returns the sheet as a part of a document.
func (s Sheet) Section() human.Section {
	t := human.NewTable("").Named(SheetName)
	for _, row := range s {
		notes := human.Cell{}.WithAdded("bounds", BoundsOf(slices.Concat(row.fields, row.added))).WithAdded("footnotes", strings.Join(row.footnotes, " "))
		t.PutHidden(human.Text("name", row.Name), human.Cell{Fields: row.fields}, notes, human.Cell{Fields: row.added})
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
