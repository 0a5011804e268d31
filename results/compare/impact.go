package compare

import (
	"slotbench/results"
)

// ImpactOf returns the impact of a run's events, as gates read it. A lower bound of 0
// says nothing, and is left out.
func ImpactOf(rec *results.Record) *results.Impact {
	value := func(name string) *float64 {
		m := knownMetric(name)
		if x, ok := m.Value(rec); ok && (x > 0 || !m.IsLowerBound(rec)) {
			return &x
		}
		return nil
	}
	return &results.Impact{
		MigrationSeconds: value("migration"), PauseMillis: value("pause"),
		DowntimeSeconds: value("downtime"), LostWrites: value("lost-writes"),
	}
}
