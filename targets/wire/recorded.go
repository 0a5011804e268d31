package wire

import (
	"math"

	"slotbench/internal/base/prefetch"
	"slotbench/internal/load/request"
)

// In a recorded load, the source says which client sends a request. A worker has one
// stream, in the order of the recording, and each client sends its part in that order:
//
//	source ──► client's backlog ──► the connection for its node, database and use
//
// A client begins a pipeline when it has fewer than Load.Pipeline requests in flight. As in
// a closed loop, requests belong to a connection, so core.closed is set even with a schedule.
//
// The recorded clients were connected before the recording began. So a connection is opened
// for its first request, whose latency begins when it is open.

const (
	// Without a schedule, the source is read only this far ahead of the replies, so that
	// a consumer stays close to its producer.
	aheadPerClient = 2 // pipelines
	aheadBytes     = 16 << 20

	maxBlocked = 4096 // requests behind a blocked one; further ones are not sent
	// blockedGraceNanos is how long the end of a phase waits for a blocked connection. A
	// server checks the timeouts of blocked clients ten times a second.
	blockedGraceNanos = 100e6
)

// recordedLoad is the state of a worker's part of a recorded load.
type recordedLoad struct {
	source   request.RecordedSource
	schedule request.Schedule // nil: as fast as the target answers
	nextAt   int64            // when the source is asked next
	ended    bool
	held     *flight // begins a pipeline for which there is no room yet

	clients map[int32]*recordedClient
	links   []clientLink // by conn.client
	numbers map[request.Link]int32
	ready   []*recordedClient // may be able to send from their backlog

	pipelines    int   // made, and not answered yet
	blocked      int64 // pending requests that are not Prompt
	blockedAt    int64 // when the last of them was sent or answered
	waits        int64 // see request.Tally
	waitBytesOut int64
	waitBytesIn  int64
	unserved     int64
}

type recordedClient struct {
	backlog flights
	out     int // Prompt requests in flight
	ready   bool
}

type clientLink struct {
	request.Link
	client *recordedClient
	out    int // requests in flight that are not Prompt
}

// recordedPhase turns a worker's phase into that of a recorded stream.
func recordedPhase(p phase, s request.Stream) phase {
	p.closed = true
	p.capped = false
	p.conns = 0
	p.recorded = &recordedLoad{
		source: s.Source.(request.RecordedSource), schedule: s.Schedule,
		clients: map[int32]*recordedClient{}, numbers: map[request.Link]int32{},
	}
	if s.Schedule != nil {
		p.recorded.nextAt = s.Schedule.Next()
	}
	return p
}

// number returns the index of a link, which it adds if necessary.
func (r *recordedLoad) number(l request.Link) int32 {
	n, known := r.numbers[l]
	if !known {
		if r.clients[l.Client] == nil {
			r.clients[l.Client] = &recordedClient{}
		}
		n = int32(len(r.links))
		r.numbers[l] = n
		r.links = append(r.links, clientLink{Link: l, client: r.clients[l.Client]})
	}
	return n
}

// linkOf returns what a connection is for. It is the zero Link in other loads.
func (c *core) linkOf(k *conn) request.Link {
	if c.recorded == nil || int(k.client) >= len(c.recorded.links) {
		return request.Link{}
	}
	return c.recorded.links[k.client].Link
}

func (r *recordedLoad) markReady(cl *recordedClient) {
	if !cl.ready && cl.backlog.head != nil {
		cl.ready = true
		r.ready = append(r.ready, cl)
	}
}

// farAhead reports whether the source must wait for replies.
func (c *core) farAhead() bool {
	r := c.recorded
	full := r.pipelines >= aheadPerClient*len(r.clients)*c.pipeline || c.queuedBytes > aheadBytes
	return r.schedule == nil && r.pipelines > 0 && full
}

// issueRecorded moves the requests that are due to the backlogs of their clients.
func (c *core) issueRecorded(now int64) {
	r := c.recorded
	for made := 0; ; made++ {
		if r.schedule == nil {
			r.nextAt = max(r.nextAt, now)
		}
		if r.held == nil {
			r.held = c.makeRecorded(now)
		}
		f := r.held
		if f == nil {
			return
		}
		if !f.joins && (c.farAhead() || made >= issueBatch) {
			return
		}
		r.held = nil
		c.enqueue(f)
	}
}

// makeRecorded returns the source's next request, or nil if none is due.
func (c *core) makeRecorded(now int64) *flight {
	r := c.recorded
	r.ended = r.ended || (c.nanos > 0 && r.nextAt >= c.nanos)
	if r.ended || r.nextAt > now {
		return nil
	}
	f := c.pool.take()
	f.Due = r.nextAt
	f.Ready = now
	r.ended = !r.source.Next(&f.Request)
	if r.schedule != nil {
		r.nextAt = r.schedule.Next()
	} else if len(f.Frame) == 0 {
		r.nextAt = now + starvedNanos
	}
	if r.ended || len(f.Frame) == 0 {
		c.pool.put(f)
		return nil
	}
	sender := r.source.Sender()
	f.client = r.number(sender.Link)
	f.joins = sender.Joins
	return f
}

func (c *core) enqueue(f *flight) {
	r := c.recorded
	l := &r.links[f.client]
	if l.Use == request.Prompt {
		c.queuedBytes += f.queueCost()
		if !f.joins {
			r.pipelines++
		}
	}
	l.client.backlog.pushBack(f)
	r.markReady(l.client)
}

// sendBacklogs lets the clients send what they may.
func (c *core) sendBacklogs(now int64) {
	r := c.recorded
	for _, cl := range r.ready {
		cl.ready = false
		for f := cl.backlog.head; f != nil && c.maySend(f); f = cl.backlog.head {
			cl.backlog.pop()
			if next := cl.backlog.head; next != nil {
				prefetch.Value(next)
			}
			prefetch.Slice(f.Frame, prefetchedFrameBytes)
			if r.links[f.client].out >= maxBlocked {
				r.unserved++
				c.pool.put(f)
				continue
			}
			r.depart(f, now)
			if r.schedule == nil {
				c.issue(f, now, now)
			} else {
				ready := f.Ready // the wait in the backlog is no delay of the driver's
				c.issue(f, f.Due, now)
				f.Ready = ready
			}
		}
	}
	r.ready = r.ready[:0]
}

// maySend reports whether the first request of a backlog may be sent.
func (c *core) maySend(f *flight) bool {
	l := &c.recorded.links[f.client]
	if l.Use != request.Prompt { // on its own connection, it could overtake the others
		return l.client.out == 0
	}
	return f.joins || l.client.out < c.pipeline
}

// depart counts a request that leaves its backlog.
func (r *recordedLoad) depart(f *flight, now int64) {
	l := &r.links[f.client]
	if l.Use == request.Prompt {
		l.client.out++
		return
	}
	l.out++
	r.blocked++
	r.blockedAt = now
}

// The requests of a recorded client lie scattered among those of all others, and have left the
// cache when they are needed. Loading them together is faster than waiting for each in turn.
const (
	prefetchedFlights    = 16
	prefetchedFrameBytes = 64 // enough for a command's name and most keys
)

// prefetchAwaited loads what the next replies on a connection will need. The loop calls it
// before it reads the socket, so that the system call hides the wait.
func prefetchAwaited(k *conn) {
	end := k.head + min(k.sent-k.head, prefetchedFlights)
	for i := k.head; i != end; i++ {
		prefetch.Value(k.at(i))
	}
	for i := k.head; i != end; i++ {
		prefetch.Slice(k.at(i).Frame, prefetchedFrameBytes)
	}
}

// finishRecorded is finish for a recorded load.
func (c *core) finishRecorded(f *flight, now int64) {
	defer c.pool.put(f)
	r := c.recorded
	l := &r.links[f.client]
	if l.Use == request.Prompt {
		c.queuedBytes -= f.queueCost()
		if !f.joins {
			r.pipelines--
		}
		l.client.out--
		r.markReady(l.client)
	} else {
		l.out--
		r.blocked--
		r.blockedAt = now
		if f.Status != request.Failed {
			c.countWait(f, l)
			return
		}
	}
	c.lastDone = now
	c.sink.Record(c.worker, &f.Request)
}

// countWait counts a request that is not recorded.
func (c *core) countWait(f *flight, l *clientLink) {
	if f.started {
		c.sent--
	}
	if f.Status.Succeeded() || l.out == 0 { // the last one may have been waiting at the end of the recording too
		c.recorded.waits++
		c.recorded.waitBytesOut += int64(len(f.Frame))
		c.recorded.waitBytesIn += int64(f.BytesIn)
	} else {
		c.recorded.unserved++
	}
}

// dropBacklogs ends the requests that their clients have not sent.
func (c *core) dropBacklogs(now int64) {
	r := c.recorded
	for i := range r.links {
		backlog := &r.links[i].client.backlog
		for f := backlog.pop(); f != nil; f = backlog.pop() {
			r.depart(f, now)
			c.pending++
			c.giveUp(f, now)
		}
	}
}

// wakeRecorded returns when a recorded load needs the next turn.
func (c *core) wakeRecorded() int64 {
	switch r := c.recorded; {
	case len(r.ready) > 0:
		return 0
	case c.stage == stageDraining:
		return c.drainUntil
	case r.held == nil:
		return r.nextAt
	case c.farAhead(): // a reply causes the next turn
		return math.MaxInt64
	}
	return 0
}

// onlyBlocked reports whether all pending requests wait for something that does not come.
func (c *core) onlyBlocked(now int64) bool {
	r := c.recorded
	return r != nil && c.pending == r.blocked && now >= r.blockedAt+blockedGraceNanos
}

// forgiveConnecting takes the time to connect out of the latency of a connection's first requests.
func (c *core) forgiveConnecting(k *conn, now int64) {
	for i := k.head; i != k.tail && !k.used; i++ {
		f := k.at(i)
		connecting := now - max(k.dialedAt, f.Ready)
		f.Due += connecting
		f.Ready += connecting
	}
	k.used = true
}
