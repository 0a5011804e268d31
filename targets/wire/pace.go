package wire

import "time"

// All workers open their connections to a node at one pace (clients.Pace). A connection that
// the pace holds back counts as dialing, but has no socket yet. A load with churn has no
// pace, since it says itself when its clients connect.

// pacePollNanos is how soon a worker notices room that another worker has made.
const pacePollNanos = 1_000_000

// pacing is the part that a connection has in its node's pace.
type pacing uint8

const (
	unpaced pacing = iota
	paceHeld
	paceBegun
)

// restartPaces precedes each phase, since greetings differ between phases.
func (b *addressBook) restartPaces() {
	for _, e := range *b.entries.Load() {
		e.pace.Restart()
	}
}

// dialPaced asks the engine for a socket as soon as the pace allows.
func (c *core) dialPaced(k *conn, now int64) {
	k.timedFrom = now
	if c.churn != (churn{}) {
		c.startDial(k, now)
		return
	}
	k.pacing = paceHeld
	k.node.held = append(k.node.held, k)
	c.dialHeldOf(k.node, now)
}

// dialHeld dials the connections that the paces no longer hold back.
func (c *core) dialHeld(now int64) {
	c.holding = false
	for _, n := range c.nodes {
		if len(n.held) > 0 {
			c.dialHeldOf(n, now)
		}
	}
}

func (c *core) dialHeldOf(n *node, now int64) {
	c.noteProgress(n, now)
	for ; len(n.held) > 0; n.held = n.held[1:] {
		k := n.held[0]
		if k.pacing != paceHeld {
			continue // it was closed meanwhile
		}
		if !c.book.get(n.index).pace.Begin() {
			c.holding = true
			c.pollAt = now + pacePollNanos
			return
		}
		k.timedFrom = k.timeoutStart()
		k.pacing = paceBegun
		c.startDial(k, now)
	}
}

// startDial asks the engine for a socket. Of a node's IP addresses, it keeps to the one that
// has worked, until that fails.
func (c *core) startDial(k *conn, now int64) {
	k.startedAt = now
	k.address = k.node.failures
	if k.node.failures == 0 {
		k.address = int(c.book.get(k.node.index).working.Load())
	}
	c.dial = append(c.dial, k)
}

// noteProgress updates n.progressAt.
func (c *core) noteProgress(n *node, now int64) {
	if opened, _ := c.book.get(n.index).pace.Opened(); opened != n.openedByAll {
		n.openedByAll = opened
		n.progressAt = now
	}
}

// timeoutStart returns the time from which the connect timeout runs. The wait for the pace
// counts only while the node takes no connection at all.
func (k *conn) timeoutStart() int64 {
	if k.pacing == paceHeld {
		return max(k.timedFrom, k.node.progressAt)
	}
	return k.timedFrom
}

// leavePace makes room for another connection. openedAt is 0 if this one is not open.
func (c *core) leavePace(k *conn, openedAt int64) {
	if k.pacing == paceBegun {
		c.book.get(k.node.index).pace.End(time.Duration(openedAt-k.startedAt), openedAt != 0)
	}
	k.pacing = unpaced
}
