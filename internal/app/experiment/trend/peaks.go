package trend

import (
	"slices"

	"slotbench/results"
)

const whyFewConnections = "its peak throughput, and so its rate, was limited by fixed connections; other runs raise them"

// lackedConnections returns a function that reports whether a run probed with fixed connections,
// as those of older releases did, and the first search of the series shows that they were
// too few. The step between the two is then no change of the target.
func (s *Series) lackedConnections() func(*results.Record) bool {
	first := slices.IndexFunc(s.records, func(rec *results.Record) bool { return rec.Probe != nil && rec.Config.StartConnections > 0 })
	return func(rec *results.Record) bool {
		if first < 0 || rec.Probe == nil || rec.Config.StartConnections > 0 || rec.Probe.LimitedBy == results.LimitedByServer {
			return false
		}
		searched := s.records[first]
		return searched.Config.Connections > rec.Config.Connections && searched.Probe.OpsPerSec > rec.Probe.OpsPerSec
	}
}
