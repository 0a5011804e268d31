package report

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// runsTable returns a table with a row for each run. Its CSV is the summary of runs.
func runsTable(records []*results.Record, names []string) *human.Table {
	t := human.NewTable("run", "labels", "ops/s", "p50", "p99", "errors", "migration", "downtime", "lost writes", "skew", "verdict", "gates").Texts(1, 10, 11)
	for i, rec := range records {
		totals := rec.Totals
		response := totals.Response
		impact := compare.ImpactOf(rec)
		outcome, _ := gate.Cells(rec.Gates)
		var targetRate *float64
		if hasTargetRate(rec) {
			targetRate = &rec.Pacing.OfferedPerSec
		}
		t.Put(withLimits(records[i:i+1],
			tables.SystemCell(names[i], rec.Started, rec.Config.Target, tables.Product(rec.Target)).With("workload", rec.Name),
			human.Text("labels", tables.Labels(rec.Labels)).With("duration_s", totals.Window()).
				With("target_rate_ops_per_s", targetRate).With("peak_ops_per_s", metricOf(rec, "capacity")),
			human.OptionalValue("throughput_ops_per_s", tables.If(totals.Requests > 0 && rec.Verdict.NoClaim == "", totals.OpsPerSec), human.Number),
			latencyCell("p50_us", response, response.P50),
			latencyCell("p99_us", response, response.P99).With("p999_us", metricOf(rec, "p99.9")).
				With("max_us", tables.If(response.Count > 0, response.Max)).With("requests", totals.Requests),
			human.Value("errors", totals.Errors, human.Count).With("hit_share", totals.HitRatio),
			impactCell(rec, "migration", "migration_s", impact.MigrationSeconds).With("pause_ms", impact.PauseMillis),
			impactCell(rec, "downtime", "downtime_s", impact.DowntimeSeconds),
			impactCell(rec, "lost-writes", "lost_writes", impact.LostWrites),
			rareValue("skew_ratio", metricOf(rec, "skew"), human.Ratio),
			human.Text("verdict", rec.Verdict.Status),
			tables.WithNotices(tables.WithGates(human.Shown(outcome.Text), rec.Gates), assess.Run(rec).Notices()).
				With("pause_resolution_ms", pauseResolution(rec)))...)
	}
	return t.WithoutEmpty()
}

// metricOf returns a metric of a run as gates read it, or nil if the run has none.
func metricOf(rec *results.Record, name string) *float64 {
	value, known := knownMetric(name).Value(rec)
	return tables.If(known, value)
}

func knownMetric(name string) *compare.Metric {
	m, err := compare.MetricNamed(name)
	if err != nil {
		panic("report: " + err.Error())
	}
	return m
}

// impactCell returns the cell of a field of results.Impact, and marks a lower bound.
func impactCell(rec *results.Record, metric, column string, value *float64) human.Cell {
	m := knownMetric(metric)
	if value == nil && m.IsLowerBound(rec) {
		return human.Shown("unknown").With(column, nil)
	}
	return rareValue(column, value, func(x float64) string { return atLeastIf(m.IsLowerBound(rec), gate.Format(x, m.Unit)) })
}

// rareValue returns a cell that is blank without a value, so that its column can be left out.
func rareValue(name string, value *float64, format func(float64) string) human.Cell {
	if value == nil {
		return human.Shown("").With(name, nil)
	}
	return human.Value(name, *value, format)
}

// latencyCell returns a percentile of a latency, which is unknown without samples.
func latencyCell(name string, l results.Latency, us float64) human.Cell {
	return human.Shown(latencyText(l, us)).With(name, tables.If(l.Count > 0, us))
}

// firstRows returns a table that shows people at most n rows. Its CSV keeps all.
func firstRows(n int, t *human.Table) *human.Table {
	t.Rows = t.Rows[:min(n, len(t.Rows))]
	return t
}

// runsOverview returns the beginning of the report of several runs.
func runsOverview(records []*results.Record, paths []string) *human.Document {
	doc := &human.Document{Title: fmt.Sprintf("%d runs side by side", len(records)), Origin: tables.Origin(records...)}
	all := human.Section{Table: runsTable(records, runNames(records, paths)).Named(human.Summary)}
	if differ := differingSettings(records); len(differ) > 0 {
		all.Notes = []human.Line{human.Item("These runs are not alike: they differ in " + strings.Join(differ, ", ") + ".").As(human.Fair)}
	}
	doc.Sections = []human.Section{all}
	return doc
}

// runsTables returns a document with the tables of all runs, for CSV. Each row begins
// with its run.
func runsTables(records []*results.Record, paths []string) *human.Document {
	doc := runsOverview(records, paths)
	for _, rec := range records {
		run := human.Cell{}.With("time", rec.Started).With("target", rec.Config.Target).With("labels", tables.Labels(rec.Labels))
		for _, t := range runDocument(rec, Options{}).NamedTables() {
			t.Data = lists.Map(t.Data, func(row []human.Field) []human.Field { return slices.Concat(run.Fields, row) })
			doc.Sections = append(doc.Sections, human.Section{Table: t})
		}
	}
	return doc
}
