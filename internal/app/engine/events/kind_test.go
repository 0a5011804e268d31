package events

import (
	"testing"

	"slotbench/internal/load/timeline"
)

// TestEveryKindIsDefined compares the kinds that users can write with those that
// this package can carry out.
func TestEveryKindIsDefined(t *testing.T) {
	for _, d := range timeline.Kinds {
		if kinds[d.Kind] == nil {
			t.Errorf("%s has a row in timeline.Kinds, but no file here that defines it", d.Kind)
		}
	}
	if len(kinds) != len(timeline.Kinds) {
		t.Errorf("%d kinds are defined, but timeline.Kinds has %d rows", len(kinds), len(timeline.Kinds))
	}
}
