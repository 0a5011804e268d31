package report

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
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
	rec, counts := c.first(), c.counts
	reasons := slices.Concat(lists.Map(c.records, func(r *results.Record) []string { return r.Verdict.Codes })...)
	slices.Sort(reasons)
	row := own.With("system", c.head.Whole()).With("cores", tables.If(rec.Config.Cores > 0, rec.Config.Cores)).
		With("nodes", tables.If(rec.NodesAtStart() > 0, rec.NodesAtStart())).With("replicas", tables.If(rec.NodesAtStart() > 0, rec.Target.Replicas)).
		With("labels", tables.Distinct(lists.Map(c.records, func(r *results.Record) string { return tables.Labels(r.Labels) }))).
		With("connections", tables.If(len(c.records) > 0, counts.Connections)).With("errors", counts.Errors).
		With("verdict_reasons", strings.Join(slices.Compact(reasons), " ")).
		With("limited_by", tables.Distinct(lists.Map(assess.All(c.records), (*assess.Assessment).LimitedBy))).
		With("hit_share", lists.MedianOf(c.records, func(r *results.Record) *float64 { return r.Totals.HitRatio })).
		With("method", tables.Distinct(lists.Map(rec.Migrations, func(m results.Migration) string { return m.Strategy }))).
		With("moved_slots", counts.MovedSlots).With("moved_keys", counts.MovedKeys).With("moved_bytes", counts.MovedBytes).
		With("migration_median_of", tables.If(counts.MedianOfMoves > 0, counts.MedianOfMoves)).
		With("checked_keys", tables.If(counts.CheckedKeys > 0, counts.CheckedKeys)).With("max_during_us", tables.FigureField(c.slowest("during.max")).Value).
		With("iteration_max_during_us", tables.FigureField(c.slowest("during.iteration.max")).Value)
	metrics := tables.MetricFields(c.summaryFigure, hasMigration(c))
	return slices.Concat(row.Fields, sent.Fields(rec), tables.JobsFields(c.records), metrics)
}

// summaryFigure returns a figure for the summary, whose throughput is the achieved rate and never the peak.
func (c *column) summaryFigure(metric string) assess.Figure {
	if metric == "throughput" && (c.side == nil || c.side.Figure("achieved-rate") != nil) {
		metric = "achieved-rate"
	}
	return c.figure(metric)
}
