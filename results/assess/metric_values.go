package assess

import (
	"slotbench/internal/base/notice"
	"slotbench/results"
)

func achievedRate(r *results.Record) (float64, bool) {
	return r.Totals.OpsPerSec, r.Totals.Requests > 0
}

// hits returns the share of reads that found their key.
func hits(r *results.Record) (float64, bool) {
	if r.Totals.HitRatio == nil {
		return 0, false
	}
	return *r.Totals.HitRatio, true
}

// HitsOfLengths is the note of a run whose reads only ask for the lengths of collections.
var HitsOfLengths = notice.Define("hits_of_lengths", notice.Note, "hits")

// showsHits reports whether a run's hit ratio is of interest. An empty queue is no miss of a cache.
func showsHits(r *results.Record) bool {
	ratio, known := hits(r)
	return known && ratio < 1 && !r.Notices.Has(HitsOfLengths)
}

// delivery returns a quantile of the delay from when a message was due to when
// it was received, for the slowest group of receivers. ok is false if no group
// has recorded a delay.
func delivery(r *results.Record, quantile func(results.Latency) float64) (longest float64, ok bool) {
	slowest := slowestDelivery(r, quantile)
	return quantile(slowest), slowest.Count > 0
}

func slowestDelivery(r *results.Record, quantile func(results.Latency) float64) (slowest results.Latency) {
	for _, d := range r.Deliveries {
		if d.Response.Count > 0 && quantile(d.Response) >= quantile(slowest) {
			slowest = d.Response
		}
	}
	return slowest
}

func capacity(r *results.Record) (float64, bool) {
	if r.Probe == nil {
		return 0, false
	}
	return r.Probe.OpsPerSec, r.Probe.OpsPerSec > 0
}

// serverCPU returns the CPU time of all nodes per operation, if every node
// reports it.
func serverCPU(r *results.Record) (float64, bool) {
	var seconds float64
	for _, node := range r.Nodes {
		if node.CPUSeconds == nil {
			return 0, false
		}
		seconds += *node.CPUSeconds
	}
	if r.Totals.Succeeded == 0 || seconds <= 0 || whyNoCPU(r) != "" {
		return 0, false
	}
	return seconds * 1e6 / float64(r.Totals.Succeeded), true
}

// whyNoCPU says why the CPU time of the nodes is not that of the run's operations, or returns "".
func whyNoCPU(r *results.Record) string {
	if r.Config.ReadFrom == "" {
		return ""
	}
	return "replicas served reads, and only the CPU time of primaries is measured"
}

// memory returns the resident memory of all nodes at the end of the run, if
// every node reports it.
func memory(r *results.Record) (float64, bool) {
	var bytes int64
	for _, node := range r.Nodes {
		if node.RSSBytes == nil || *node.RSSBytes <= 0 {
			return 0, false
		}
		bytes += *node.RSSBytes
	}
	return float64(bytes), bytes > 0
}
