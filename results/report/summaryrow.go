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
)

// summaryRow returns the row of a system in csv-summary. own has the values that a run and a side of a comparison find differently.
func (c *column) summaryRow(columns string, own human.Cell) []human.Field {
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
	row.Fields = slices.Concat(row.Fields, sent.Fields(rec), tables.JobsFields(c.records))
	return tables.Select(columns, tables.WithFigures(row, c.summaryFigure, hasMigration(c)).Fields)
}

// summaryFigure returns a figure for the summary, whose throughput is the achieved rate and never the peak.
func (c *column) summaryFigure(metric string) assess.Figure {
	if metric == "throughput" && (c.side == nil || c.side.Figure("achieved-rate") != nil) {
		metric = "achieved-rate"
	}
	return c.figure(metric)
}
