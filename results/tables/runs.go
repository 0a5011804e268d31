package tables

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// SetupFields returns the columns that say on what a record was measured.
func SetupFields(rec *results.Record) []human.Field {
	nodes := rec.NodesAtStart()
	return human.Cell{}.
		With("cores", If(rec.Config.Cores > 0, rec.Config.Cores)).
		With("nodes", If(nodes > 0, nodes)).
		With("replicas", If(nodes > 0, rec.Target.Replicas)).Fields
}

// RunsFields returns the columns that follow from the runs of one system, so that a run, a side of
// a comparison and a point of a sweep fill them alike. A stored comparison may have only the counts.
func RunsFields(records []*results.Record, counts results.RunCounts) []human.Field {
	var labels, reasons, limits, strategies []string
	for _, rec := range records {
		labels = append(labels, Labels(rec.Labels))
		reasons = append(reasons, rec.Verdict.Codes...)
		limits = append(limits, assess.Run(rec).LimitedBy())
		for _, m := range rec.Migrations {
			strategies = append(strategies, m.Strategy)
		}
	}
	slices.Sort(reasons)
	hitShare := lists.MedianOf(records, func(r *results.Record) *float64 { return r.Totals.HitRatio })
	row := human.Cell{}.
		With("labels", Distinct(labels)).
		With("verdict_reasons", strings.Join(slices.Compact(reasons), " ")).
		With("limited_by", Distinct(limits)).
		With("method", Distinct(strategies)).
		With("hit_share", hitShare).
		With("connections", If(len(records) > 0, counts.Connections)).
		With("duration_s", If(counts.Seconds > 0, counts.Seconds)).
		With("requests", If(counts.Seconds > 0, counts.Requests)).
		With("errors", counts.Errors).
		With("moved_slots", counts.MovedSlots).
		With("moved_keys", counts.MovedKeys).
		With("moved_bytes", counts.MovedBytes).
		With("migration_median_of", If(counts.MedianOfMoves > 0, counts.MedianOfMoves)).
		With("checked_keys", If(counts.CheckedKeys > 0, counts.CheckedKeys))
	return slices.Concat(row.Fields, JobsFields(records))
}
