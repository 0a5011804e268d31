package wire

import (
	"bytes"
	"cmp"
	"slices"

	"slotbench/internal/load/clients"
	"slotbench/internal/redis/resp"
	"slotbench/targets"
)

// In a tentative phase, a connection is open once it has answered a PING, and the first one that
// a node refuses ends the phase.
//
// A full proxy may refuse nothing, and let new connections wait, also those of other clients.
// To find that out sooner than by the connect timeout, an open connection sends a PING as a
// witness. A stalled server answers neither; a full one answers only the witness.

// silenceNanos is how long no connection must have opened, before a witness asks and again after
// its answer. It is above the queue that the pace allows, and twice it is below the connect
// timeout of one second that many applications have.
const silenceNanos = 200_000_000

var ping = resp.AppendCommand(nil, "PING")

// witness holds the times of the last PING on an open connection to a node.
type witness struct {
	conn     *conn // nil once it has answered
	askedAt  int64
	refuseAt int64 // after the answer: when the node counts as full
}

// saysFull reports whether a reply is that of a server at its maxclients.
func saysFull(reply *resp.Reply) bool {
	return reply.IsError() && bytes.Contains(reply.Text, []byte("max number of clients"))
}

// noteRefusal records the first refusal of a tentative phase. A node that has never taken
// a connection is down, not full.
func (c *core) noteRefusal(n *node, cause, detail string) {
	if !c.tentative || c.refuser != nil {
		return
	}
	if opened, _ := c.book.get(n.index).pace.Opened(); opened == 0 {
		return
	}
	if cause == targets.ClassConnTimeout {
		cause = clients.Unanswered
	}
	c.refuser = n
	c.refusal = cmp.Or(detail, cause)
}

// checkSilence finds out whether a node lets new connections wait.
func (c *core) checkSilence(n *node, now int64) {
	c.noteProgress(n, now)
	switch w := n.witness; {
	case now-n.progressAt < silenceNanos || w.conn != nil || !n.awaitsNewest():
	case w.askedAt <= n.progressAt:
		c.askWitness(n, now)
	case now >= w.refuseAt:
		c.noteRefusal(n, targets.ClassConnTimeout, "")
	}
}

// awaitsNewest reports whether the connection that was dialed last is not open yet. A
// connection that later ones have overtaken has only lost a packet.
func (n *node) awaitsNewest() bool {
	return n.tried > 0 && n.conns[n.tried-1].pacing != unpaced
}

// askWitness makes an open connection greet again, if there is one.
func (c *core) askWitness(n *node, now int64) {
	i := slices.IndexFunc(n.conns, func(k *conn) bool { return k != nil && k.idle() })
	if i < 0 {
		return
	}
	k := n.conns[i]
	n.witness = witness{conn: k, askedAt: now}
	n.dialing++
	c.openConns--
	k.timedFrom = now
	c.greet(k, greeting{}, now)
}

// witnessAnswered gives the new connections the time to open that they would need after a stall.
func (c *core) witnessAnswered(n *node, now int64) {
	_, opening := c.book.get(n.index).pace.Opened()
	roundTrip := now - n.witness.askedAt
	n.witness.conn = nil
	n.witness.refuseAt = now + roundTrip + int64(opening) + silenceNanos
}
