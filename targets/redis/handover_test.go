package redis

import (
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// TestSuccessiveFailoversAreReversedAsOne writes a failover from a to b as "ab".
func TestSuccessiveFailoversAreReversedAsOne(t *testing.T) {
	for ordered, want := range map[string]string{"ab xy": "ab xy", "ab xy ba": "xy", "ab bc": "ac", "ab ba ab": "ab"} {
		var made []handover
		for pair := range strings.FieldsSeq(ordered) {
			made = withHandover(made, handover{from: slot.Node{ID: pair[:1]}, to: slot.Node{ID: pair[1:]}})
		}
		if got := strings.Join(lists.Map(made, func(h handover) string { return h.from.ID + h.to.ID }), " "); got != want {
			t.Errorf("%s: got %q, want %q", ordered, got, want)
		}
	}
}

// Somebody has failed a over to b. x is the primary of another shard, and c has never been one.
func TestAFailBackIsNotUndone(t *testing.T) {
	topology := slot.NewTopology(slot.DefaultCount, []slot.Node{{ID: "a"}, {ID: "x"}, {ID: "b"}})
	for pair, want := range map[string]bool{"ba": true, "bc": false, "ab": false} {
		if got := (handover{from: slot.Node{ID: pair[:1]}, to: slot.Node{ID: pair[1:]}}).leadsBack(topology); got != want {
			t.Errorf("%s leads back: %t, want %t", pair, got, want)
		}
	}
}
