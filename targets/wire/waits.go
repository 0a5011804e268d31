package wire

// A client of a closed loop with request.Waits rests in core.resting between its requests. Its next
// request is due when the wait ends, so the driver's own delay counts as it does in an open loop.

// rest lets a client send its next batch after a wait.
func (c *core) rest(id int32, waitNanos, now int64) {
	if waitNanos == 0 || c.streams[id].left <= 0 {
		c.release(id, now)
		return
	}
	c.resting.push(scheduled{due: now + waitNanos, stream: id})
}

// firstWait returns how long a client waits after it has been admitted.
func (c *core) firstWait(id int) int64 {
	if id >= len(c.streams) || c.streams[id].Waits == nil { // recorded clients share a stream
		return 0
	}
	return c.streams[id].Waits.First()
}

// endWaits releases the clients whose wait is over.
func (c *core) endWaits(now int64) {
	c.lastDone = now // a load lasts while its clients wait
	for len(c.resting) > 0 && c.resting[0].due <= now {
		c.release(c.resting[0].stream, c.resting[0].due)
		c.resting.pop()
	}
}
