package account

import (
	"testing"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/load/timeline"
	"slotbench/results"
)

func TestAFullLedgerGivesNoCountOfZero(t *testing.T) {
	kill := stepOf(timeline.Event{Kind: timeline.Kill})
	kill.InRecord = 1
	h := &History{Steps: []*StepFacts{kill}, Slots: new(watch.SlotMap)}
	for _, full := range []bool{false, true} {
		events := []results.Event{{Outage: &results.Outage{}}}
		h.fillLost(events, nil, nil, &consistency.Findings{Untracked: full})
		if unknown := events[0].Outage.LostWrites == nil; unknown != full {
			t.Errorf("ledger full: %t, but lost writes unknown: %t", full, unknown)
		}
	}
}
