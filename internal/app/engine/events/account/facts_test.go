package account

import (
	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/load/timeline"
)

func stepOf(event timeline.Event) *StepFacts { return &StepFacts{Step: &plan.Step{Event: event}} }

// fillerOf returns a filler for some steps in an empty measurement.
func fillerOf(steps ...*StepFacts) *filler {
	return &filler{Facts: &Facts{History: History{Steps: steps}, Measurement: &metrics.Measurement{}}}
}
