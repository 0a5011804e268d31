package assess

// tabled is a metric of the table that leads every report.
type tabled struct {
	name   string
	remark bool // it has no row, but stands beside another figure of a single run
	steady bool // noise that puts it in doubt makes the run UNSTEADY
}

// table is the one list of those metrics. A record stores their figures, in this order.
var table = []tabled{
	{name: "throughput", steady: true}, {name: "capacity"}, {name: "achieved-rate", remark: true},
	{name: "p50"}, {name: "p99"}, {name: "p99.9", remark: true}, {name: "max", remark: true},
	{name: "cpu"}, {name: "hits"},
	{name: "migration", steady: true}, {name: "pause"},
	{name: "outside.p50", steady: true}, {name: "outside.p99", steady: true}, {name: "during.p99", steady: true},
	{name: "downtime"}, {name: "lost-writes"}, {name: "skew"},
	{name: "outside.throughput"}, {name: "during.throughput"}, {name: "migration.rate"},
	{name: "redirects.moved"}, {name: "redirects.ask"}, {name: "redirects.tryagain"}, {name: "redirects"},
	{name: "during.max"}, {name: "skew.after"}, {name: "skew.threads"}, {name: "cpu.used"}, {name: "cpu.throughput"},
	{name: "delivery.p99"}, {name: "undisturbed.p99"}, {name: "memory"},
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
