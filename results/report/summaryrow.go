package report

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
	"slotbench/results/sent"
	"slotbench/results/tables"
	"slotbench/results/verdict"
)

// mainRows returns the rows of CSV, given the fields of each head. It adds the headings, the footnotes, and
// the values that only the table has, such as the conditions in which its systems differ.
func (h headline) mainRows(fields [][]human.Field) []tables.Row {
	h.inSheet = true
	h.verdict = verdict.Verdict{} // a table that stands alone keeps its marks
	table := h.filled()
	rows := make([]tables.Row, len(fields))
	for i := range rows {
		own := tables.Row{Heading: table.heads[i].String(), Fields: fields[i]}
		var footnotes []string
		for _, r := range table.rows {
			own.Shown = append(own.Shown, lists.Where(r.cells[i].values, hasText)...)
			own.Fields = append(own.Fields, r.cells[i].values...)
			footnotes = append(footnotes, r.cells[i].footnoteCodes()...)
		}
		rows[i] = own.With("footnotes", strings.Join(footnotes, " "))
	}
	return rows
}

func hasText(f human.Field) bool {
	text, _ := f.Value.(string)
	return text != ""
}

// footnoteCodes returns the footnotes of each value as COLUMN:CODE.
func (c cell) footnoteCodes() (codes []string) {
	for _, v := range c.values {
		for _, f := range c.marks {
			codes = append(codes, v.Name+":"+string(f.code))
		}
	}
	return codes
}

// summaryFields returns the columns of a system. own has those that a run and a side of a comparison find differently.
func (c *column) summaryFields(own human.Cell) []human.Field {
	row := own.With("system", c.head.Whole()).
		With("max_during_us", tables.FigureField(c.slowest("during.max")).Value).
		With("iteration_max_during_us", tables.FigureField(c.slowest("during.iteration.max")).Value)
	return slices.Concat(row.Fields, tables.SetupFields(c.first()), tables.RunsFields(c.records, c.counts),
		sent.Fields(c.first()), tables.MetricFields(c.summaryFigure, hasMigration(c)))
}

// summaryFigure returns a figure for the summary, whose throughput is the achieved rate and never the peak.
func (c *column) summaryFigure(metric string) assess.Figure {
	if metric == "throughput" && (c.side == nil || c.side.Figure("achieved-rate") != nil) {
		metric = "achieved-rate"
	}
	return c.figure(metric)
}
