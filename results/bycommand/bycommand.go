// Package bycommand shows the throughput and latency of each command on several systems, as a table
// and as CSV, and likewise the iterations of each name. It judges nothing: a test for each command
// would multiply the false alarms.
package bycommand

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/combine"
)

// System is a side of a comparison, a point of a sweep, or a single run.
type System struct {
	Name string
	Runs []*results.Record
	// PoolsRates takes the rates of all runs together, and otherwise each is that of a typical run. It should
	// follow the table that has all commands together. Latencies are always those of all requests.
	PoolsRates bool
	// Figure returns a metric of all commands together. What qualifies it, such as noise or a stall,
	// reaches every command.
	Figure func(metric string) assess.Figure
	Fields []human.Field // further columns of CSV
}

// row is a command on a system.
type row struct {
	results.Operation
	system *System
}

func rowsOf(systems []System) (rows []row) {
	for i := range systems {
		s := &systems[i]
		var all []results.Operation
		for _, rec := range s.Runs {
			all = append(all, rec.Operations...)
		}
		for _, runs := range lists.GroupBy(all, func(op results.Operation) string { return op.Name }) {
			rows = append(rows, row{s.combine(runs), s})
		}
	}
	return rows
}

// combine returns one command of all runs. Its counts are sums.
func (s *System) combine(runs []results.Operation) results.Operation {
	sum := results.Operation{Name: runs[0].Name}
	var response, service []combine.Times
	for _, op := range runs {
		sum.Requests += op.Requests
		sum.Errors += op.Errors
		sum.Misses += op.Misses
		sum.BytesOut += op.BytesOut
		sum.BytesIn += op.BytesIn
		response = append(response, combine.Times{Latency: op.Response, Histogram: op.ResponseHDR})
		service = append(service, combine.Times{Latency: op.Service, Histogram: op.ServiceHDR})
	}
	sum.OpsPerSec = s.rate(func(rec *results.Record) float64 {
		own := lists.Where(rec.Operations, func(op results.Operation) bool { return op.Name == sum.Name })
		return lists.SumOf(own, func(op results.Operation) float64 { return op.OpsPerSec })
	})
	sum.Response = combine.Latency(response)
	sum.Service = combine.Latency(service)
	return sum
}

// rate returns the typical value of a rate that each run has or, if they are pooled, its mean over their time.
func (s *System) rate(perSec func(*results.Record) float64) float64 {
	rates := lists.Map(s.Runs, perSec)
	seconds := lists.Map(s.Runs, func(rec *results.Record) float64 { return rec.Totals.Seconds })
	if !s.PoolsRates || lists.Sum(seconds) == 0 {
		return combine.Typical(rates)
	}
	return combine.Mean(rates, seconds)(combine.Once(len(rates)))
}

// isLowerBound reports whether a latency of the command may be higher than it was measured.
// whole is that latency of all commands.
func (r row) isLowerBound(metric string, whole assess.Figure) bool {
	bounds := r.Response.LowerBounds
	unanswered := bounds.Include(assess.Named(metric).Of(r.Response)) || (metric == "mean" && bounds > 0)
	return unanswered || whole.Kind == assess.AtLeast
}

// hasTooFew reports whether the command has too few requests for a percentile.
func (r row) hasTooFew(metric string) bool {
	own := &results.Record{Totals: results.Totals{Response: r.Response}}
	return assess.Named(metric).WhyTooFew([]*results.Record{own}, true) != ""
}
