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

// withLimits appends the last columns of a summary's row: which of its values are no plain
// measurements, why the runs have their verdict, what limited them, and their conditions.
func (c *column) withLimits(row ...human.Cell) []human.Cell {
	records := c.records
	runs := assess.All(records)
	figure := func(metric string) assess.Figure {
		switch {
		case metric == "throughput" && c.side != nil: // the column has the rate that was achieved
			metric = rateMetric(c.side)
		case metric == "throughput":
			metric = "achieved-rate"
		}
		return c.figure(metric)
	}
	row[0] = c.withConditions(row[0])
	row[len(row)-1] = c.withMove(row[len(row)-1])
	var bounds, reasons []string
	for _, cell := range row {
		for _, field := range cell.Fields {
			if metric := assess.InColumn(field.Name); metric != "" {
				bounds = append(bounds, tables.FigureValue(figure(metric)).Bounded()...)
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
	return cell.WithAdded("system", c.head.Whole()).WithAdded("nodes", tables.If(rec.NodesAtStart() > 0, rec.NodesAtStart())).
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
		WithAdded("throughput_outside_ops_per_s", outside).WithAdded("throughput_during_ops_per_s", c.value("during.throughput")).
		WithAdded("max_during_us", tables.FigureValue(c.slowest()).Of).WithAdded("skew_after_ratio", c.value("skew.after"))
}

// value returns the value of a metric, or nil if the system has none.
func (c *column) value(metric string) *float64 {
	f := c.figure(metric)
	return tables.If(f.Known, f.Value)
}
