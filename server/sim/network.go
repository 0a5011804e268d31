package sim

import (
	"slices"
	"time"

	"slotbench/server/internal/gossip"
)

// conn is a TCP connection. It delivers all messages in order until it breaks.
// Then all messages in flight are lost. The two ends notice the break at
// different times.
type conn struct {
	ends   [2]end // first the process that has dialled, then the other one
	broken bool
	tries  int // unanswered attempts to dial
}

// end is one of the two ends of a conn.
type end struct {
	process *process
	life    int // process.life when this end was opened; the end is invalid once the process restarts
	link    gossip.Link
	known   bool              // the machine has the link, and must be informed when it ends
	last    time.Duration     // when the newest message arrives here; no later one may overtake it
	held    []*gossip.Message // messages that a partition holds back
}

// port identifies one end of a connection.
type port struct {
	conn *conn
	side uint8
}

// address is the address of a node's client port or cluster bus.
type address struct {
	host string
	port int
}

// The behaviour of TCP that the simulator imitates.
const (
	dialRetry  = time.Second
	dialTries  = 5
	resendMost = 3 * time.Second // maximum delay of held messages after a partition heals
	copiesMost = 16
)

// network carries messages between the processes.
type network struct {
	slow      int      // how many packets per thousand TCP has to retransmit
	blocked   [][]bool // blocked[from][to]: packets in this direction are lost
	cuts      int      // number of true values in the blocked matrix
	kept      []port   // ends for which messages are held back
	addresses map[address]*process

	// After a link has broken, the sender does not know which messages have
	// arrived. So the sender sometimes sends a message again on the next link,
	// although it was delivered.
	repeats int // how many messages per thousand are delivered again
	copies  []repeat
}

// repeat is a message that is delivered again on the next link between two
// nodes.
type repeat struct {
	dialled, answered *process
	side              uint8
	message           *gossip.Message
}

// delay returns the time that a message takes to arrive.
func (w *world) delay() time.Duration {
	d := w.latency + w.upTo(w.latency)
	if w.slow > 0 && w.random.IntN(1000) < w.slow {
		d += 200*time.Millisecond + w.upTo(time.Second)
	}
	return d
}

// cut reports whether packets between two processes are lost in at least one
// direction.
func (w *world) cut(a, b *process) bool {
	return w.cuts > 0 && (w.blocked[a.index][b.index] || w.blocked[b.index][a.index])
}

// block stops the packets from a to b, or lets them through again.
func (w *world) block(a, b *process, blocked bool) {
	if a == b || w.blocked[a.index][b.index] == blocked {
		return
	}
	w.blocked[a.index][b.index] = blocked
	if blocked {
		w.cuts++
	} else {
		w.cuts--
	}
}

// unblock ends all partitions, and makes TCP retransmit the held messages after
// a random delay.
func (w *world) unblock() {
	for _, row := range w.blocked {
		clear(row)
	}
	w.cuts = 0
	for _, at := range w.kept {
		to := &at.conn.ends[at.side]
		w.queue.add(event{at: w.now + 1 + w.upTo(resendMost), kind: retries, side: at.side, process: to.process, conn: at.conn})
	}
}

// dial begins to connect a process to the cluster bus of another process.
func (w *world) dial(p *process, d gossip.Dial) {
	c := &conn{}
	c.ends[0] = end{process: p, life: p.life, link: d.Link, known: true}
	p.ports[d.Link] = port{c, 0}
	c.ends[1].process = w.addresses[address{d.Host, d.Port}]
	if c.ends[1].process == nil {
		w.reportBreak(c, 0)
		return
	}
	w.queue.add(event{at: w.now + w.delay(), kind: knocks, side: 1, process: c.ends[1].process, conn: c})
}

// knock delivers a connection request to the process that was dialled.
func (w *world) knock(e event) {
	c, from, to := e.conn, &e.conn.ends[0], &e.conn.ends[1]
	p, q := from.process, to.process
	switch {
	case !from.known || from.life != p.life:
		return // the process that has dialled has given up
	case q.hostDown || w.cut(p, q):
		c.tries++
		if c.tries == dialTries {
			w.reportBreak(c, 0)
			return
		}
		e.at = w.now + dialRetry
		w.queue.add(e)
		return
	case q.machine == nil:
		w.reportBreak(c, 0)
		return
	}
	to.life = q.life
	from.last = w.now + w.delay()
	w.queue.add(event{at: from.last, kind: connects, process: p, conn: c})
	q.happen(e)
	for i := 0; i < len(w.copies); i++ {
		if r := w.copies[i]; r.dialled == p && r.answered == q {
			w.send(c, r.side, r.message)
			w.copies = append(w.copies[:i], w.copies[i+1:]...)
			i--
		}
	}
}

// send sends a message to the other end. A nil message means that the sender has
// closed the link.
func (w *world) send(c *conn, from uint8, m *gossip.Message) {
	if c.broken || c.ends[1-from].process == nil {
		return
	}
	to := &c.ends[1-from]
	to.last = max(w.now+w.delay(), to.last)
	w.queue.add(event{at: to.last, kind: arrives, side: 1 - from, process: to.process, conn: c, message: m})
	if w.repeats > 0 && m != nil && len(w.copies) < copiesMost && w.random.IntN(1000) < w.repeats {
		w.copies = append(w.copies, repeat{c.ends[0].process, c.ends[1].process, from, m})
	}
}

// arrive delivers a message to the end of the connection to which it was sent.
func (w *world) arrive(e event) {
	c, to, p := e.conn, &e.conn.ends[e.side], e.process
	switch {
	case c.broken:
	case len(to.held) > 0:
		to.held = append(to.held, e.message)
	case w.cuts > 0 && w.blocked[c.ends[1-e.side].process.index][p.index]:
		to.held = append(to.held, e.message)
		w.kept = append(w.kept, port{c, e.side})
	case p.hostDown:
	case to.life != p.life || p.machine == nil:
		w.reportBreak(c, 1-e.side) // the receiving host has closed the connection
	default:
		p.happen(e)
	}
}

// retry delivers the messages that a partition has held back, unless the
// partition still exists.
func (w *world) retry(e event) {
	to := &e.conn.ends[e.side]
	if len(to.held) == 0 || w.blocked[e.conn.ends[1-e.side].process.index][to.process.index] {
		return
	}
	w.kept = slices.DeleteFunc(w.kept, func(at port) bool { return at == port{e.conn, e.side} })
	held := to.held
	to.held = nil
	for _, m := range held {
		w.arrive(event{kind: arrives, side: e.side, process: to.process, conn: e.conn, message: m})
	}
}

// tear breaks a connection.
func (w *world) tear(c *conn) {
	c.broken = true
	for side := range uint8(2) {
		if c.ends[side].process != nil {
			w.reportBreak(c, side)
		}
	}
}

// reportBreak informs one end that its connection is broken. Sometimes it does
// so much later.
func (w *world) reportBreak(c *conn, side uint8) {
	at := w.now + w.delay()
	if w.random.IntN(8) == 0 {
		at += w.upTo(2 * time.Second)
	}
	w.queue.add(event{at: at, kind: breaks, side: side, process: c.ends[side].process, conn: c})
}
