package dragonfly

import (
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// TestSlotInfoIsPipelined reads from nodes that answer GETSLOTINFO only when the next command has arrived.
func TestSlotInfoIsPipelined(t *testing.T) {
	d := start(t, 0)
	c := open(t, d, 0)
	d.RequirePipelinedSlotInfo()
	stats, err := c.SlotStats(t.Context())
	if err != nil || len(stats[0])+len(stats[1]) != int(slot.DefaultCount) {
		t.Errorf("a run cannot read the statistics of all slots: %v", err)
	}
	if _, err := keyset.Read(t.Context(), []string{"redis://" + d.Nodes[0].Addr()}, keyset.Options{UseSlotStats: true}); err != nil {
		t.Errorf("an analysis cannot read them: %v", err)
	}
}
