package report

import (
	"embed"
	"reflect"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// recordColumns says how records and their parts become rows of CSV.
var recordColumns = &output.Columns{
	Omit:   []string{"_hdr"}, // whole histograms
	First:  []reflect.Type{reflect.TypeFor[[]results.Migration](), reflect.TypeFor[[]results.Event](), reflect.TypeFor[[]results.Delivery]()},
	Joined: []string{"verdict.reasons"},
	Custom: map[string]func(any) output.Cells{
		"figures": appendedFigures,
		"gates": func(all any) output.Cells {
			names, texts := gate.Columns(all.([]gate.Result))
			return output.Cells{{Name: names[0], Text: texts[0]}, {Name: names[1], Text: texts[1]}}
		},
		"labels": func(labels any) output.Cells {
			return output.Cells{{Name: "labels", Text: human.Clean(tables.Labels(labels.(map[string]string)))}}
		},
	},
	Order: map[reflect.Type][]string{
		reflect.TypeFor[results.Record]():   columnsOf("runs"),
		reflect.TypeFor[results.Event]():    columnsOf("events"),
		reflect.TypeFor[results.Node]():     columnsOf("nodes"),
		reflect.TypeFor[results.Interval](): columnsOf("intervals"),
	},
}

// appendedFigures returns the columns of assess.Appended, given the figures of a record.
func appendedFigures(figures any) output.Cells {
	return lists.Map(assess.Appended(), func(m *assess.Metric) output.Cell {
		cell := output.Cell{Name: "figures." + m.Column(), Numeric: true}
		if f := lists.Find(figures.([]results.Figure), func(f *results.Figure) bool { return f.Metric == m.Name }); f != nil {
			cell.Text = output.Number(f.Value)
		}
		return cell
	})
}

// columnFiles lists the columns of each table in their order. Scripts read them by position,
// so the column of a new field comes last, wherever the field stands. Only append to these files.
//
//go:embed columns
var columnFiles embed.FS

func columnsOf(table string) []string {
	text, err := columnFiles.ReadFile("columns/" + table + ".txt")
	if err != nil {
		panic(err)
	}
	return strings.Fields(string(text))
}
