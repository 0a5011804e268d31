package server

// A connection keeps only buffers of up to keepBytes. It borrows larger ones from its loop's
// spares, and returns them as soon as they are empty. If each connection kept its own, they
// would count as used memory, and evict keys.

// spareBytes limits the spare buffers of one loop. That is enough for 50 clients with values of 1 MB.
const spareBytes = 64 << 20

// replyGuess predicts how many bytes of replies a connection's next turn will make: as many
// as its largest turn of the last seconds. Commands append to their buffer, so the loop must
// choose it before it knows.
type replyGuess struct {
	bytes    int
	atMillis int64
}

// note takes the size of a connection's replies into account.
func (g *replyGuess) note(bytes int, nowMillis int64) {
	if bytes >= g.bytes || nowMillis-g.atMillis > idleKeepMillis {
		*g = replyGuess{bytes, nowMillis}
	}
}

// long reports whether append might grow a buffer beyond keepBytes for such replies.
func (g replyGuess) long() bool { return g.bytes > keepBytes/2 }

// lendOutput gives a connection a spare buffer for the replies of its turn, if its own buffer
// is empty, and probably too small.
func (l *loop) lendOutput(c *conn) {
	if !c.guess.long() || len(c.out) > 0 || cap(c.out) >= c.guess.bytes {
		return
	}
	if buffer := l.spares.TakeNear(c.guess.bytes, keepBytes+1); buffer != nil {
		c.out = buffer
	}
}

// spareCounts is what a loop has told the memory account about its spares.
type spareCounts struct {
	// peakBytes is their largest size since the last housekeeping. Their current size would
	// not do, since the account compares it with the heap of an earlier garbage collection.
	peakBytes    int
	droppedBytes int64
}

// countSpares tells the memory account the size of the spares, or an earlier peak if that is
// higher. In the steady state, nothing has changed, so the loops share no write.
func (l *loop) countSpares(earlierPeakBytes int) {
	now := spareCounts{max(earlierPeakBytes, l.spares.Bytes()), l.spares.DroppedBytes()}
	if now != l.counted {
		l.server.dispatcher.Replies().AddSpares(now.peakBytes-l.counted.peakBytes, now.droppedBytes-l.counted.droppedBytes)
		l.counted = now
	}
}

// trimSpares drops the buffers that no connection has needed since the last housekeeping.
func (l *loop) trimSpares() {
	l.spares.Trim()
	l.countSpares(0)
}
