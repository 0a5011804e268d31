package assess

import (
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// The names of the peaks of memory while slots moved.
const (
	SourceMemory  = "during.source.memory"
	AnyNodeMemory = "during.memory"
)

// sourceMemoryMetric returns the highest peak of a node that gave slots away.
func sourceMemoryMetric() *Metric {
	return &Metric{
		Name: SourceMemory, Title: "peak memory of source", Unit: gate.Bytes, Help: "peak used_memory of a source; a lower bound",
		Place: MainRow, column: "source_peak_memory_bytes", Hidden: true, Unlisted: true, ofMover: true,
		value:   highestPeak(func(n results.MigrationNode) bool { return n.Source }),
		whyNone: because("the record has no migration in which the memory of a source was read"),
	}
}

// anyNodeMemoryMetric returns the highest peak of all nodes. If a node is drained, that is a destination's.
func anyNodeMemoryMetric() *Metric {
	return &Metric{
		Name: AnyNodeMemory, Title: "peak memory of any node", Unit: gate.Bytes, Help: "peak used_memory of any node; a lower bound",
		Place: MainRow, column: "node_peak_memory_bytes", Hidden: true, Unlisted: true, ofMover: true,
		value:   highestPeak(func(results.MigrationNode) bool { return true }),
		whyNone: because("the record has no migration in which the memory of a node was read"),
	}
}

// highestPeak returns the value of a metric: the highest peak of some nodes in any migration.
func highestPeak(counts func(results.MigrationNode) bool) func(*results.Record) (float64, bool) {
	return func(rec *results.Record) (bytes float64, known bool) {
		var nodes []results.MigrationNode
		for _, m := range rec.Migrations {
			nodes = append(nodes, m.Nodes...)
		}
		return largestOf(nodes, func(n results.MigrationNode) *float64 {
			if !counts(n) || n.PeakBytes == nil {
				return nil
			}
			return new(float64(*n.PeakBytes))
		})
	}
}

// judgePeakMemory makes the peaks lower bounds.
func judgePeakMemory(rec *results.Record) (findings []finding) {
	for _, peak := range []*Metric{Named(SourceMemory), Named(AnyNodeMemory)} {
		if _, known := peak.value(rec); known {
			findings = append(findings, boundUpTo(unbounded, peak, "a peak between two readings can be missed", ""))
		}
	}
	return findings
}
