package wire

import (
	"bytes"

	"slotbench/internal/slot"
)

// A node that replies CLUSTERDOWN may be separated from the other nodes. The
// others may have given its slots to a replica. The separated node does not
// redirect clients to that replica. From time to time, a request that the node
// refuses is therefore sent to another node. When another node has served such
// a request, all refused requests are sent elsewhere.

// recheckNanos is the time between two requests that check a node's
// CLUSTERDOWN at another node.
const recheckNanos = 50e6

// clusterDown is the class of the error with which a node refuses all requests.
var clusterDown = []byte("CLUSTERDOWN")

// askOthers sends a request that was refused with CLUSTERDOWN to another node.
// It returns false if the refusal is the request's final reply.
func (c *core) askOthers(k *conn, f *flight, text []byte, now int64) bool {
	n := k.node
	if c.owners == nil || f.detour || f.hops == MaxHops || !bytes.HasPrefix(text, clusterDown) ||
		!n.deposed && now < n.believedUntil {
		return false
	}
	other := c.otherNode(n)
	if other == nil {
		return false
	}
	n.believedUntil = now + recheckNanos
	f.hops++
	f.FirstByte, f.node, f.detour = 0, int16(other.index), true
	c.place(f, true, now)
	return true
}

// servedElsewhere records that node n owns a slot. n has served a request for
// this slot in place of another node. If it did not own the slot, it would have
// redirected the request.
func (c *core) servedElsewhere(n *node, f *flight, now int64) {
	if !f.Status.Succeeded() || n.readReplica {
		return
	}
	s := int(f.Slot) >> c.shift
	if c.count > slot.DefaultCount {
		s = int(c.count.Of(f.Key()))
	}
	if from := c.owners[s]; int32(from) != n.index {
		c.owners[s] = int16(n.index)
		c.lostSlots(from, now)
	}
}
