package compare

import (
	"slotbench/results"
	"slotbench/results/assess"
)

// ImpactOf returns the impact of a run's events, as gates read it. A lower bound of 0
// says nothing, and is left out.
func ImpactOf(rec *results.Record) *results.Impact { return assess.Run(rec).Impact() }
