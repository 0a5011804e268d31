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
	"p50_outside_us": "outside.p50", "p99_outside_us": "outside.p99",
	"migration_s": "migration", "pause_ms": "pause", "downtime_s": "downtime", "lost_writes": "lost-writes", "skew_ratio": "skew",
	"migration_bytes_per_s": "migration.rate", "redirects_moved": "redirects.moved", "redirects_ask": "redirects.ask",
	"redirects_tryagain":           "redirects.tryagain",
	"throughput_outside_ops_per_s": "outside.throughput", "throughput_during_ops_per_s": "during.throughput",
	"server_cpus": "cpu.used", "ops_per_cpu_s": "cpu.throughput", "thread_skew_ratio": "skew.threads",
}

// withLimits appends the last columns of a summary's row: which of its values are no plain
// measurements, why the runs have their verdict, what limited them, and their conditions.
func (c *column) withLimits(row ...human.Cell) []human.Cell {
	records := c.records
	runs := assess.All(records)
	figure := func(metric string) assess.Figure {
		if metric == "achieved-rate" && c.side != nil {
			metric = rateMetric(c.side)
		}
		return c.figure(metric)
	}
	row[0] = c.withConditions(row[0])
	row[len(row)-1] = c.withMove(row[len(row)-1])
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

// withConditions adds the columns that say what the system is, and how its slots moved.
func (c *column) withConditions(cell human.Cell) human.Cell {
	rec := c.first()
	latency := func(percentile string) *float64 {
		f := c.figure("outside." + percentile)
		if !f.Known && !slices.ContainsFunc(c.records, migrates) { // a comparison has only the metrics that it shows
			f = c.figure(percentile)
		}
		return tables.If(f.Known, f.Value)
	}
	methods := tables.Distinct(lists.Map(rec.Migrations, func(m results.Migration) string { return m.Strategy }))
	return cell.WithAdded("system", c.head.String()).WithAdded("nodes", tables.If(rec.NodesAtStart() > 0, rec.NodesAtStart())).
		WithAdded("replicas", tables.If(rec.NodesAtStart() > 0, rec.Target.Replicas)).
		WithAdded("method", methods).WithAdded("moved_bytes", c.counts.MovedBytes).WithAdded("checked_keys", tables.If(c.counts.CheckedKeys > 0, c.counts.CheckedKeys)).
		WithAdded("p50_outside_us", latency("p50")).WithAdded("p99_outside_us", latency("p99")).
		WithAdded("cores", tables.If(rec.Config.Cores > 0, rec.Config.Cores)).WithAdded("server_cpus", c.value("cpu.used")).
		WithAdded("ops_per_cpu_s", c.value("cpu.throughput")).WithAdded("thread_skew_ratio", c.value("skew.threads"))
}

// withMove adds the columns that describe one move, and what it did to the throughput.
func (c *column) withMove(cell human.Cell) human.Cell {
	outside := c.value("outside.throughput")
	if outside == nil && c.side != nil && !slices.ContainsFunc(c.records, migrates) { // a comparison has only the metrics that it shows
		outside = centerOf(c.side, rateMetric(c.side))
	}
	return cell.WithAdded("migration_median_of", tables.If(c.counts.MedianOfMoves > 0, c.counts.MedianOfMoves)).
		WithAdded("migration_bytes_per_s", c.value("migration.rate")).
		WithAdded("redirects_moved", c.value("redirects.moved")).WithAdded("redirects_ask", c.value("redirects.ask")).
		WithAdded("redirects_tryagain", c.value("redirects.tryagain")).
		WithAdded("throughput_outside_ops_per_s", outside).WithAdded("throughput_during_ops_per_s", c.value("during.throughput"))
}

// value returns the value of a metric, or nil if the system has none.
func (c *column) value(metric string) *float64 {
	f := c.figure(metric)
	return tables.If(f.Known, f.Value)
}

// pauseResolution returns by how many milliseconds the pause of a run is uncertain, or nil if it has none.
func pauseResolution(rec *results.Record) *float64 {
	var coarsest float64
	for _, e := range rec.Events {
		coarsest = max(coarsest, e.PauseResolution)
	}
	return tables.If(coarsest > 0, coarsest)
}
