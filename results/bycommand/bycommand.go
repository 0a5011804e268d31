// Package bycommand shows the throughput and latency of each command on several systems, as a table
// and as CSV. It judges nothing: a test for each command would multiply the false alarms.
package bycommand

import (
	"cmp"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// System is a side of a comparison, a point of a sweep, or a single run.
type System struct {
	Name string
	Runs []*results.Record
	// Pooled takes the requests of all runs together, and otherwise each value is the median of the runs.
	// It should follow the table that has all commands together.
	Pooled bool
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
	rates := make([]float64, max(len(runs), len(s.Runs))) // 0 for a run that never sent the command
	var response, service times
	for i, op := range runs {
		sum.Requests += op.Requests
		sum.Errors += op.Errors
		sum.Misses += op.Misses
		sum.BytesOut += op.BytesOut
		sum.BytesIn += op.BytesIn
		rates[i] = op.OpsPerSec
		response.add(op.Response, op.ResponseHDR)
		service.add(op.Service, op.ServiceHDR)
	}
	sum.OpsPerSec = lists.Median(rates)
	if s.Pooled {
		sum.OpsPerSec = s.pooledRate(sum.Name)
	}
	sum.Response = response.combined(s.Pooled)
	sum.Service = service.combined(s.Pooled)
	return sum
}

// pooledRate returns the rate of a command over the time of all runs.
func (s *System) pooledRate(command string) float64 {
	var requests, seconds float64
	for _, rec := range s.Runs {
		seconds += rec.Totals.Seconds
		for _, op := range rec.Operations {
			if op.Name == command {
				requests += op.OpsPerSec * rec.Totals.Seconds
			}
		}
	}
	return requests / cmp.Or(seconds, 1)
}

// isLowerBound reports whether a latency of the command may be higher than it was measured.
func (r row) isLowerBound(metric string) bool {
	bounds := r.Response.LowerBounds
	unanswered := bounds.Include(assess.Named(metric).Of(r.Response)) || (metric == "mean" && bounds > 0)
	return unanswered || r.system.Figure(metric).Kind == assess.AtLeast
}

// hasTooFew reports whether the command has too few requests for a percentile.
func (r row) hasTooFew(metric string) bool {
	own := &results.Record{Totals: results.Totals{Response: r.Response}}
	if !r.system.Pooled {
		own.Totals.Response.Count /= int64(len(r.system.Runs))
	}
	return assess.Named(metric).WhyTooFew([]*results.Record{own}, true) != ""
}
