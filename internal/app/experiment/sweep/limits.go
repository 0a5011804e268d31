package sweep

import (
	"math"
	"slices"
	"strconv"

	"slotbench/internal/app/experiment/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/results"
	"slotbench/results/compare"
)

// The values of Point.LimitedBy, beside the causes of a compare.Doubt: why a point
// says nothing about the server's speed.
const (
	ByCores   = "cores"   // the servers have more threads than this machine has CPUs for them
	ByFailure = "failure" // a run of the point failed, so it was left out
	ByHistory = "history" // an existing server keeps the memory of earlier points
)

// limitOf returns what limited a metric in the runs of a point, or "".
func limitOf(m *compare.Metric, runs []*results.Record) string {
	cause := m.DoubtIn(runs).Cause
	if cause == "" && m.Name == "memory" && !runs[0].Target.Launched {
		return ByHistory
	}
	timed := m.Unit != compare.Bytes && m.Unit != compare.Share && m.Unit != compare.CPUMicros
	if (cause == "" || cause == compare.ByBacklog) && timed && oftenLackCores(runs) {
		return ByCores
	}
	return cause
}

func oftenLackCores(runs []*results.Record) bool {
	lacking := slices.DeleteFunc(slices.Clone(runs), func(r *results.Record) bool { return !lacksCores(r) })
	return compare.Often(len(lacking), len(runs))
}

// busyCores is the share of their CPUs from which servers count as busy. It is low,
// because other processes may have taken the rest.
const busyCores = 0.5

// lacksCores reports whether the servers of a run could have kept more CPUs busy
// than this machine had for them. One thread that fills its one CPU is the
// server's own limit, not the machine's.
func lacksCores(r *results.Record) bool {
	cpus := serverCPUs(r)
	if !r.Environment.SharedHost || float64(serverThreads(r)) <= cpus {
		return false
	}
	if slices.ContainsFunc(r.Nodes, func(n results.Node) bool { return n.CPUSeconds == nil }) {
		return true
	}
	used := lists.SumOf(r.Nodes, func(n results.Node) float64 { return *n.CPUSeconds })
	return used >= busyCores*cpus*r.Totals.Seconds
}

// serverThreads returns how many threads of all nodes together answer requests.
func serverThreads(r *results.Record) int {
	ioThreads, _ := strconv.Atoi(r.Target.Settings["io-threads"]) // not every server has them
	return max(max(1, ioThreads)*len(r.Nodes), product.ThreadsIn(r.Target.Settings).Total(len(r.Nodes)))
}

// serverCPUs returns the number of CPUs that the load generator leaves to servers
// on its machine.
func serverCPUs(r *results.Record) float64 {
	all := float64(r.Environment.CPUs)
	if quota := r.Environment.CPUQuota; quota > 0 {
		all = min(all, quota)
	}
	client := float64(r.Config.Threads)
	if len(r.Client.BusyShare) > 0 { // threads that mostly wait can share a CPU
		client = min(client, math.Ceil(lists.Sum(r.Client.BusyShare)))
	}
	if pinned, err := system.ParseCPUs("", r.Config.ServerCPUs); err == nil && len(pinned) > 0 {
		return min(float64(len(pinned)), all-client)
	}
	return all - client
}
