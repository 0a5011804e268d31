package trend

import (
	"math"
	"slices"

	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
)

// A change in loadgen's own method is no change of the target. It ends the history of the
// metrics that it affects, and the series goes on with the others.

// otherMethod returns a function that says why a run's value of a metric does not compare with
// those of today's method, or returns "".
func (s *Series) otherMethod(m *assess.Metric) func(*results.Record) string {
	newest := s.records[len(s.records)-1]
	for _, rec := range s.records {
		if _, measured := m.Value(rec); measured {
			newest = rec
		}
	}
	lackedConnections := s.lackedConnections()
	return func(rec *results.Record) string {
		if m.Unit != gate.Bytes && m.Unit != gate.Share && lackedConnections(rec) {
			return whyFewConnections
		}
		return m.MethodsDiffer(rec, newest)
	}
}

// lostBaseline reports whether a gate cannot tell because another method has ended the history
// of its metric, while the newest value is usable. The verdict is then not what keeps it from passing.
func (s *Series) lostBaseline(m *assess.Metric, r gate.Result) bool {
	otherMethod := s.otherMethod(m)
	ended := slices.ContainsFunc(s.records, func(rec *results.Record) bool { return otherMethod(rec) != "" })
	return ended && r.Reason == gate.NotMeasured && !math.IsNaN(s.metricHistory(m).median(s.newestBatch()))
}

const whyFewConnections = "its peak throughput, and so its rate, was limited by fixed connections; other runs raise them"

// lackedConnections returns a function that reports whether a run probed with fixed connections,
// as one with --connections does, and the first search of the series shows that they were
// too few. The step between the two is then no change of the target.
func (s *Series) lackedConnections() func(*results.Record) bool {
	first := slices.IndexFunc(s.records, func(rec *results.Record) bool { return rec.Probe != nil && rec.Config.StartConnections > 0 })
	return func(rec *results.Record) bool {
		if first < 0 || rec.Probe == nil || rec.Config.StartConnections > 0 || assess.HadQueue(rec.Probe.LimitedBy) {
			return false
		}
		searched := s.records[first]
		return searched.Config.Connections > rec.Config.Connections && searched.Probe.OpsPerSec > rec.Probe.OpsPerSec
	}
}
