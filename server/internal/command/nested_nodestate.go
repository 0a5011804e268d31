package command

import (
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// footing is the state of the node at the moment when a script or transaction
// had locked its slots. All commands of the script are checked against it.
//
// In Redis, nothing else happens while a script runs. Here the control plane
// goes on: the cluster may go down, a slot may begin to move, a replica may fall
// behind. If the script saw such a change, it would fail between two writes. It
// may ignore the change, since whoever takes a slot or the primary's role away
// first waits for the slot's lock.
type footing struct {
	standing *Standing
	topology *topology.Map // nil: the node has no control plane
	// later holds the topology for each slot that was locked later. Such a slot
	// may have moved since the script began.
	later map[slot.Slot]*topology.Map
}

// takeFooting notes the state of the node. Call it after locking the slots.
func (c *Context) takeFooting() {
	f := footing{standing: c.standing.Load()}
	if c.Cluster != nil {
		f.topology = c.Cluster.Map()
	}
	*c.footing = f
}

// extendFooting must be called when a script has locked one more slot, and
// before it adds the slot to c.lockedView.
func (c *Context) extendFooting(s slot.Slot) {
	switch f := c.footing; {
	case !c.lockedView.any(): // so far, nothing has waited for the script
		c.takeFooting()
	case f.topology == nil:
	case f.later == nil:
		f.later = map[slot.Slot]*topology.Map{s: c.Cluster.Map()}
	default:
		f.later[s] = c.Cluster.Map()
	}
}

// routeOnFooting works like route, by the topology that c.footing holds.
func (c *Context) routeOnFooting(s slot.Slot, flags Flags) topology.Route {
	f := c.footing
	if f.topology == nil {
		return c.route(s, flags)
	}
	if later := f.later[s]; later != nil {
		return later.ServingAs(f.topology).RouteDown(s, useOf(flags))
	}
	return f.topology.RouteDown(s, useOf(flags))
}

// confirmLease replaces the reply to a write with an error if the node has lost
// its lease. It is for commands off the event loops, which check the lease
// only for their own rounds.
func (c *Context) confirmLease(flags Flags) {
	if c.Lease != nil && flags&(Write|MayWrite) != 0 && !c.Lease(time.Now()) {
		c.Out = c.Out[:c.replyAt]
		c.Error("CLUSTERDOWN This node lost contact with the cluster during the command, whose changes may be lost")
	}
}
