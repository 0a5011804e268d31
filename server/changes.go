package server

import "slices"

// passChanges passes the journal's new changes to the append-only file and to
// the replicas of all loops. It runs before the clients that made the changes
// get their replies.
func (l *loop) passChanges() {
	d := l.server.dispatcher
	if d.Journal == nil || l.failure != nil {
		return
	}
	end := d.Journal.End()
	if l.mustStore(end) {
		l.failure = d.BeforeReplies()
		if l.failure != nil {
			l.stop()
			return
		}
		l.stored = end
		l.server.stored.Store(end)
	}
	if feeders := l.feedersToTell(end); feeders != nil {
		l.passed.Store(end)
		l.feedAll()
		passTo(feeders, end)
	}
}

// changesPassed reports whether the replies so far may be sent without a call of passChanges.
func (l *loop) changesPassed() bool {
	log := l.server.dispatcher.Journal
	if log == nil {
		return true
	}
	end := log.End()
	return l.failure == nil && !l.mustStore(end) && l.feedersToTell(end) == nil
}

// mustStore reports whether the replies must wait for BeforeReplies. end is the journal's end.
// A loop that has only read what is stored does not wait for the changes of the others.
func (l *loop) mustStore(end int64) bool {
	seen := l.context.Seen()
	return l.server.dispatcher.BeforeReplies != nil && end != l.stored && (seen >= end || seen > l.server.stored.Load())
}

// feedersToTell returns the loops that have replicas, or nil if this loop has
// already passed them the changes up to end.
func (l *loop) feedersToTell(end int64) []*loop {
	if feeders := l.server.feeders.Load(); feeders != nil && end != l.passed.Load() {
		return *feeders
	}
	return nil
}

// storeImported reports whether a connection's replies may be sent. If they
// confirm migrated keys that cannot be stored, it closes the connection, so that
// the source keeps the keys.
func (l *loop) storeImported(c *conn) bool {
	if !c.client.Imported {
		return true
	}
	c.client.Imported = false
	err := l.server.dispatcher.StoreImported()
	if err != nil {
		l.server.log.Warn("closing a client without confirming its migrated keys", "addr", c.client.Addr, "error", err)
		l.close(c)
	}
	return err == nil
}

// passTo wakes the loops that must still pass changes on to their replicas. end
// is the journal's current end. Only a loop may call passTo: the engines are
// open until all loops have ended.
func passTo(feeders []*loop, end int64) {
	for _, l := range feeders {
		if l.passed.Load() < end && !l.nudged.Load() && !l.nudged.Swap(true) {
			l.engine.wake()
		}
	}
}

// PassChanges makes an event loop call Config.BeforeReplies soon if the journal
// has new changes. Call it after a change made outside client commands and
// event loop tasks.
func (s *Server) PassChanges() {
	if first := s.firstLoop.Load(); first != nil { // otherwise Run passes the changes on when it has made the loops
		first.post(func() {})
	}
}

// feedAll sends the new changes to the replicas of this loop.
func (l *loop) feedAll() {
	for _, c := range slices.Backward(l.replicas) { // backwards, since a replica that fails is removed from l.replicas
		switch {
		case !c.writing:
			l.flush(c)
		case c.tooSlow(l.outputLimit(c), l.nowMillis()):
			l.dropSlow(c)
		}
	}
}

// feed sends a replica the changes from its Feed. Call it when all replies to
// the replica have been written.
func (l *loop) feed(c *conn) {
	for written := 0; ; {
		over := false
		if len(c.piece) == 0 {
			c.piece, over = c.client.Replica.Feed.Next()
		}
		switch {
		case over && len(c.piece) == 0:
			l.close(c)
			return
		case len(c.piece) == 0:
			l.wantWrite(c, false)
			return
		case written >= writeBytesPerTurn:
			l.touch(c)
			return
		}
		n := l.send(c, c.piece)
		if n <= 0 {
			return
		}
		l.replicaBytesOut.Add(int64(n))
		c.piece = c.piece[n:]
		written += n
	}
}

// woken continues to send changes to a replica after its Feed has received new
// ones. The first call adds the replica to the loop's list.
func (l *loop) woken(c *conn) {
	if c.closed || c.closing || c.client.Replica == nil {
		return
	}
	if !c.fed {
		c.fed = true
		l.replicas = append(l.replicas, c)
		l.server.countReplica(l, +1)
	}
	if !c.writing {
		l.touch(c)
	}
}

// unfeed removes a replica after its connection was closed.
func (l *loop) unfeed(c *conn) {
	if c.fed {
		l.replicas = slices.DeleteFunc(l.replicas, func(other *conn) bool { return other == c })
		l.server.countReplica(l, -1)
	}
}

// countReplica must be called when a loop has gained or lost a replica.
func (s *Server) countReplica(l *loop, change int32) {
	s.feeding.Lock()
	defer s.feeding.Unlock()
	var feeders []*loop
	if before := s.feeders.Load(); before != nil {
		feeders = slices.DeleteFunc(slices.Clone(*before), func(other *loop) bool { return other == l })
	}
	if len(l.replicas) > 0 {
		feeders = append(feeders, l)
	}
	if len(feeders) == 0 {
		s.feeders.Store(nil)
	} else {
		s.feeders.Store(&feeders)
	}
	s.replicas.Add(change)
}
