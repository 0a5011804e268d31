package main

import (
	"slices"
	"testing"

	"slotbench/internal/testkit"
)

// TestRunReadsItsNodesForCauses checks that the evidence reaches the record. Which requests
// are slow is left to chance here; scripts/trials causes plants causes.
func TestRunReadsItsNodesForCauses(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := start(t, quickly("--rate", "500")...)
	p.expectExit(exitOK)
	d := p.record().Diagnosis
	if d == nil || d.ThresholdUS <= 0 || !slices.Contains(d.RuledOut, "eviction") {
		t.Errorf("want a diagnosis that rules out eviction, got %+v:\n%s", d, p.stderr.String())
	}
	p = start(t, quickly("--rate", "500", "--no-diagnosis")...)
	p.expectExit(exitOK)
	if d := p.record().Diagnosis; d != nil {
		t.Errorf("with --no-diagnosis, the record has %+v", d)
	}
}
