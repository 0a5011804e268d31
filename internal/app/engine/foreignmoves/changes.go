package foreignmoves

import (
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// Change says that some slots have another owner than in the last reading.
type Change struct {
	Slots         []slot.Slot
	From, To      slot.Node
	Failover      bool      // a replica has taken over; otherwise the slots have migrated
	ByOthers      bool      // the run has not claimed all of the slots
	After, Before time.Time // the two readings
}

// withChange adds a slot to the change between two nodes.
func withChange(changes []Change, s slot.Slot, from, to slot.Node, failover bool) []Change {
	if c := lists.Find(changes, func(c *Change) bool { return c.From.ID == from.ID && c.To.ID == to.ID }); c != nil {
		c.Slots = append(c.Slots, s)
		return changes
	}
	return append(changes, Change{Slots: []slot.Slot{s}, From: from, To: to, Failover: failover})
}

// changesSince returns what has changed between the start of a run and the first view of its
// measurement. A failover of that time is no event, so its slots count as migrated.
func changesSince(start *slot.Topology, view *clusternodes.View) (changes []Change) {
	for _, to := range view.Primaries {
		for s := range slot.In(to.Owned) {
			if owner := start.Owner(s); owner >= 0 && start.Nodes[owner].ID != to.ID {
				changes = withChange(changes, s, start.Nodes[owner], to.Node, false)
			}
		}
	}
	return changes
}
