package report

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// columnMetrics holds the metrics of the columns of summaries.
var columnMetrics = map[string]string{
	"peak_ops_per_s": "capacity", "throughput_ops_per_s": "achieved-rate",
	"p50_us": "p50", "p99_us": "p99", "p999_us": "p99.9", "max_us": "max", "p99_during_us": "during.p99", "hit_share": "hits",
	"migration_s": "migration", "pause_ms": "pause", "downtime_s": "downtime", "lost_writes": "lost-writes", "skew_ratio": "skew",
}

// withLimits appends the last columns of a summary's row: which of its values are no plain
// measurements, why the runs have their verdict, and what limited them.
func withLimits(records []*results.Record, figure func(metric string) assess.Figure, row ...human.Cell) []human.Cell {
	runs := assess.All(records)
	var bounds, reasons []string
	for _, cell := range row {
		for _, field := range cell.Fields {
			if metric, has := columnMetrics[field.Name]; has {
				if f := figure(metric); f.Known && f.Kind != assess.Measured {
					bounds = append(bounds, field.Name+":"+strings.ReplaceAll(f.Kind, " ", "_"))
				}
			}
		}
	}
	for _, rec := range records {
		reasons = append(reasons, rec.Verdict.Codes...)
	}
	slices.Sort(reasons)
	last := &row[len(row)-1]
	*last = last.With("bounds", strings.Join(bounds, " ")).With("verdict_reasons", strings.Join(slices.Compact(reasons), " ")).
		With("connections", tables.If(len(records) > 0, assess.Counts(records).Connections)).With("limited_by", tables.Distinct(lists.Map(runs, (*assess.Assessment).LimitedBy)))
	return row
}

// pauseResolution returns by how many milliseconds the pause of a run is uncertain, or nil if it has none.
func pauseResolution(rec *results.Record) *float64 {
	var coarsest float64
	for _, e := range rec.Events {
		coarsest = max(coarsest, e.PauseResolution)
	}
	return tables.If(coarsest > 0, coarsest)
}
