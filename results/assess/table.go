package assess

import (
	"strings"

	"slotbench/internal/text/gate"
)

// tabled is a metric of the table that leads every report.
type tabled struct {
	name   string
	column string // in CSV
	remark bool   // it has no row, but stands beside another figure of a single run
	steady bool   // noise that puts it in doubt makes the run UNSTEADY
}

// table is the one list of those metrics. A record stores their figures, in this order.
var table = []tabled{
	{name: "throughput", column: "throughput_ops_per_s", steady: true},
	{name: "capacity", column: "peak_ops_per_s"},
	{name: "achieved-rate", column: "throughput_ops_per_s", remark: true},
	{name: "p50", column: "p50_us"},
	{name: "p99", column: "p99_us"},
	{name: "p99.9", column: "p999_us", remark: true},
	{name: "max", column: "max_us", remark: true},
	{name: "cpu", column: "cpu_per_op_us"},
	{name: "hits", column: "hit_share"},
	{name: "migration", column: "migration_s", steady: true},
	{name: "pause", column: "pause_ms"},
	{name: "outside.p50", column: "p50_outside_us", steady: true},
	{name: "outside.p99", column: "p99_outside_us", steady: true},
	{name: "during.p99", column: "p99_during_us", steady: true},
	{name: "downtime", column: "downtime_s"},
	{name: "lost-writes", column: "lost_writes"},
	{name: "skew", column: "skew_ratio"},
	{name: "outside.throughput", column: "throughput_outside_ops_per_s"},
	{name: "during.throughput", column: "throughput_during_ops_per_s"},
	{name: "migration.rate", column: "migration_bytes_per_s"},
	{name: "redirects.moved", column: "redirects_moved"},
	{name: "redirects.ask", column: "redirects_ask"},
	{name: "redirects.tryagain", column: "redirects_tryagain"},
	{name: "redirects", column: "redirects"},
	{name: "during.max", column: "max_during_us"},
	{name: "skew.after", column: "skew_after_ratio"},
	{name: "skew.threads", column: "thread_skew_ratio"},
	{name: "cpu.used", column: "server_cpus"},
	{name: "cpu.throughput", column: "ops_per_cpu_s"},
	{name: "delivery.p99", column: "p99_delivery_us"},
	{name: "undisturbed.p99", column: "p99_undisturbed_us"},
	{name: "memory", column: "memory_bytes"},
}

// Tabled returns the metrics that the rows of that table show.
func Tabled() (metrics []*Metric) {
	for _, t := range table {
		if !t.remark {
			metrics = append(metrics, Named(t.name))
		}
	}
	return metrics
}

// Column returns the name of a metric's column in CSV. Any metric that decides a comparison gets a row.
func Column(metric string) string {
	for _, t := range table {
		if t.name == metric {
			return t.column
		}
	}
	return strings.NewReplacer(".", "_", "-", "_").Replace(metric) + "_" + gate.UnitName(Named(metric).Unit)
}

// InColumn returns the metric that a column of CSV holds, or "".
func InColumn(column string) string {
	for _, t := range table {
		if t.column == column {
			return t.name
		}
	}
	return ""
}
