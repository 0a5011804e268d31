package assess

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// ServerWasFull reports whether a node of a run had no CPU time left in the measurement.
func ServerWasFull(rec *results.Record) bool { return IsFull(rec, busiestNodeCPUs(rec)) }

// IsFull reports whether a node of a run's target has no CPU time left if it keeps so many CPUs busy.
func IsFull(rec *results.Record, cpus float64) bool {
	return cpus > results.MaxBusyShare*float64(max(1, ThreadsOfNode(rec)))
}

// busiestNodeCPUs returns how many CPUs the busiest node kept busy, or 0 if that is unknown.
func busiestNodeCPUs(rec *results.Record) float64 {
	if rec.Totals.Seconds <= 0 {
		return 0
	}
	return largest(lists.Map(rec.Nodes, func(n results.Node) float64 { return lists.ValueOr(n.CPUSeconds, 0) })) / rec.Totals.Seconds
}

// HadQueue reports whether requests queued behind each other in a closed loop with some limit, so
// that more connections would have gained nothing.
func HadQueue(limit string) bool {
	return slices.Contains([]string{results.LimitedByServer, results.LimitedByServerOrClient}, limit)
}
