package compare

import (
	"slotbench/results"
)

// ImpactOf returns the impact of a run's events, as gates read it.
func ImpactOf(rec *results.Record) *results.Impact {
	value := func(name string) *float64 {
		if x, ok := knownMetric(name).Value(rec); ok {
			return &x
		}
		return nil
	}
	return &results.Impact{
		MigrationSeconds: value("migration"), PauseMillis: value("pause"),
		DowntimeSeconds: value("downtime"), LostWrites: value("lost-writes"),
	}
}
