package tables

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
)

// The columns that are no metrics, by topic. docs/reference/reports.md explains each.
const (
	subjectColumns = `kind time name test system target product version workload labels`
	settingColumns = `setting setting_value second_setting second_value third_setting third_value`

	intervalColumns = `throughput_low_ops_per_s throughput_high_ops_per_s p99_low_us p99_high_us`
	countColumns    = `errors checked_keys evicted_keys evicted_keys_before jobs_added jobs_taken jobs_taken_per_s`
	moveColumns     = `migration method moved_slots moved_keys moved_bytes migration_median_of pause_resolution_ms
		p99_before_us p99_after_us lower_bound moved_replies ask_replies tryagain_replies`
	changeColumns   = `metric unit value change_ratio change_low_ratio change_high_ratio outcome`
	curveColumns    = `step_ratio efficiency_ratio ceiling_ops_per_s ceiling_efficiency_ratio stopped_by`
	capacityColumns = `slo migrating capacity_ops_per_s capacity_low_ops_per_s capacity_high_ops_per_s
		capacity_iterations_per_s capacity_low_iterations_per_s capacity_high_iterations_per_s
		confidence_share searches`

	serverColumns = `nodes replicas cores cpus`
	loadColumns   = `load mix keys popularity value_bytes clients connections pipeline wait_time_s reconnect_every
		fill_misses wait_replicas driver measured_at target_rate_ops_per_s duration_s runs seeds`
	verdictColumns = `limited_by verdict verdict_reasons failure gate_outcome gates bounds footnotes notices`
)

// TestColumn names the test of a row, in a comparison of several tests.
const TestColumn = "test"

// Columns returns the header of the main table, which runs, comparisons, sweeps, capacity searches
// and migrate share. It does not depend on the result, so their rows can be appended.
func Columns() []string {
	words := func(topics ...string) []string { return strings.Fields(strings.Join(topics, " ")) }
	return slices.Concat(
		words(subjectColumns, settingColumns),
		metricColumns(),
		words(intervalColumns, countColumns, moveColumns, changeColumns, curveColumns, capacityColumns),
		words(serverColumns, loadColumns, verdictColumns))
}

// IsOfSeries reports whether only sweeps and capacity searches have a column.
func IsOfSeries(column string) bool {
	return slices.Contains(strings.Fields(settingColumns+" "+curveColumns+" "+capacityColumns), column)
}

// metricColumns returns the columns of all metrics. Those whose names begin with the same word stand together.
func metricColumns() (names []string) {
	topic := func(m *assess.Metric) string {
		word, _, _ := strings.Cut(m.Name, ".")
		return word
	}
	for _, m := range slices.Concat(lists.GroupBy(assess.Metrics, topic)...) {
		if !slices.Contains(names, m.Column()) { // the throughput and the achieved rate share one
			names = append(names, m.Column())
		}
	}
	return names
}

// MetricFields returns the column of every metric that a system has. Without a migration, the
// whole run lies outside one.
func MetricFields(figure func(metric string) assess.Figure, migrated bool) (fields []human.Field) {
	for _, m := range assess.Metrics {
		f := figure(m.Name)
		bound := f.Bound()
		if whole, isOutside := strings.CutPrefix(m.Name, "outside."); isOutside && !f.Known && !migrated {
			f = figure(whole)
		}
		if f.Known {
			fields = append(fields, human.Field{Name: m.Column(), Value: f.Value, Bound: bound})
		}
	}
	return fields
}

// BoundsOf returns the column "bounds" of a row, which names the values that are no plain measurements.
func BoundsOf(row []human.Field) string {
	var bounds []string
	for _, f := range row {
		if f.Bound != "" {
			bounds = append(bounds, f.Name+":"+strings.ReplaceAll(f.Bound, " ", "_"))
		}
	}
	return strings.Join(bounds, " ")
}
