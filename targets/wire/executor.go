package wire

// executor carries out the decisions of a core with sockets.
type executor interface {
	dial(*conn)    // starts to connect
	send(*conn)    // writes as much as the kernel accepts
	shut([]socket) // closes the sockets that are open
}

// work carries out the core's decisions since the last call: it closes and
// opens connections, and sends requests.
func (c *core) work(h executor) {
	c.closeSockets(h)
	for i := 0; i < len(c.dial); i++ { // if a connection fails at once, dial may add another one to the list
		h.dial(c.dial[i])
	}
	c.dial = c.dial[:0]
	for i := 0; i < len(c.dirty); i++ {
		k := c.dirty[i]
		k.dirty = false
		if k.socket.open && (k.state == connOpen || k.state == connGreeting) {
			h.send(k)
		}
	}
	c.dirty = c.dirty[:0]
	c.closeSockets(h)
}

// run executes one phase with the sockets of an engine. The last argument is
// the state that all workers share.
func (c *core) run(l engine, p phase, all *shared) {
	var handled *ending // the reason to end the phase that was handled last
	c.begin(p, l.now())
	l.catchUp()
	for c.stage != stageEnded {
		now := l.now()
		if why := all.endReason(); why != handled {
			handled = why
			if why.abort {
				c.abort(why.text, now)
			} else {
				c.stop(why.text, now)
			}
		}
		c.turn(now)
		c.work(l)
		c.issueAllFree(l)
		all.report(c)
		if c.stage != stageEnded {
			l.wait()
		}
	}
	c.closeSockets(l)
}

// issueAllFree lets all free clients of a closed loop send their next batches,
// one after the other.
func (c *core) issueAllFree(l engine) {
	for c.canIssue() {
		c.turn(l.now())
		c.work(l)
	}
}

func (c *core) closeSockets(h executor) {
	if len(c.closing) > 0 {
		h.shut(c.closing)
		c.closing = c.closing[:0]
	}
}
