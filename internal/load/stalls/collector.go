// Package stalls keeps what is needed to explain the slow requests of a load: the times in
// which a node answered nothing, the times in which the load generator ran late, and a
// sample of the requests in which slow ones are frequent. Its memory does not grow with the
// length of the load. It opens no socket, reads no clock and starts no goroutine.
package stalls

import (
	"math"
	"slices"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// The limits of a Collector.
const (
	// Shortest is the length from which a silence or a delay is kept.
	Shortest = 5 * time.Millisecond
	// maxSpans is the most stalls that a worker keeps, and the most delays. It then
	// keeps only longer ones.
	maxSpans = 4096
)

// Span is a stretch of time on the Collector's clock.
type Span struct{ From, Until time.Duration }

// Length returns the duration of the span.
func (s Span) Length() time.Duration { return s.Until - s.From }

// Overlap returns the time that two spans share.
func (s Span) Overlap(other Span) time.Duration {
	return max(0, min(s.Until, other.Until)-max(s.From, other.From))
}

// Stall is a time in which a node answered nothing although a reply was due.
type Stall struct {
	Span
	Node int
	// Earliest is the node's last reply before the stall. The node may have stopped at
	// any time from then on, since no request had to wait before From.
	Earliest time.Duration
}

// Collector is a sink for the requests of one or more loads. Each worker records in its own
// shard, takes no lock, and allocates only for new nodes.
type Collector struct {
	shards []*shard
	owner  func(slot.Slot) int
	offset int64
}

var _ request.BatchSink = (*Collector)(nil)

// New returns a Collector for a number of workers. If owner is not nil, it gives the node
// of a request whose outcome names none.
func New(workers int, owner func(slot.Slot) int) *Collector {
	c := &Collector{owner: owner}
	for range max(1, workers) {
		c.shards = append(c.shards, &shard{
			shortest: int64(Shortest), shortestDelay: int64(Shortest),
			stalls: make([]Stall, 0, maxSpans), delays: make([]Span, 0, maxSpans), sample: newSample(),
		})
	}
	return c
}

// Begin says when the next load begins on the Collector's clock. No worker may record meanwhile.
func (c *Collector) Begin(origin time.Duration) { c.offset = int64(origin) }

// Record notes a request.
func (c *Collector) Record(worker int, q *request.Request) {
	if pieces := q.Pieces(); pieces != nil {
		q = &pieces[len(pieces)-1] // the request has waited for that node
	}
	node := int(q.Node)
	if node < 0 && c.owner != nil {
		node = c.owner(q.Slot)
	}
	if node < 0 || q.Written == 0 || q.Unreached() {
		return
	}
	s := c.shards[worker]
	t := c.times(q.Due, q.Ready, q.Written, q.Done)
	switch {
	case q.Status.Succeeded():
		s.answered(node, t, 1)
	case q.Status != request.Failed || q.Err == "BUSY": // a node that refuses for a script is still stalled
		s.unanswered(node, t)
	}
}

// RecordBatch notes requests whose answers arrived together.
func (c *Collector) RecordBatch(worker int, b *request.Batch) {
	if b.Node >= 0 {
		c.shards[worker].answered(int(b.Node), c.times(b.Due, b.Ready, b.Written, b.Done), len(b.Items))
	}
}

// times holds the timestamps of a request on the Collector's clock.
type times struct{ due, ready, written, done int64 }

func (c *Collector) times(due, ready, written, done int64) times {
	if ready == 0 { // the driver does not tell its own delay from the wait for a connection
		ready = due
	}
	return times{due + c.offset, ready + c.offset, written + c.offset, done + c.offset}
}

// shard holds the records of one worker.
type shard struct {
	nodes                   []nodeShard
	shortest, shortestDelay int64
	stalls                  []Stall
	delays                  []Span
	sample                  sample
}

type nodeShard struct {
	requests int64
	fastest  int64 // the shortest service time
	last     int64 // the latest reply
	// The latest silence, and 1 + the index of its stall if a request has waited in it.
	silentFrom, silentUntil int64
	stall                   int
	// When the first request since the latest reply was written that got no reply, or 0,
	// and when the last such request was given up.
	owedSince, owedUntil int64
}

func (s *shard) node(i int) *nodeShard {
	for i >= len(s.nodes) {
		s.nodes = append(s.nodes, nodeShard{fastest: math.MaxInt64})
	}
	return &s.nodes[i]
}

func (s *shard) answered(node int, t times, count int) {
	n := s.node(node)
	n.requests += int64(count)
	n.fastest = min(n.fastest, t.done-t.written)
	if t.done-n.last >= s.shortest {
		n.silentFrom = n.last
		n.silentUntil = t.done
		n.stall = 0
	}
	n.last = t.done
	since := t.written
	if n.owedSince != 0 {
		since = min(since, n.owedSince)
		n.owedSince = 0
	}
	// The first reply after a stall may be that to a late request, so each reply can
	// move the stall's beginning.
	if due := since + n.fastest; n.silentUntil-due >= s.shortest {
		s.waited(node, due)
	}
	if t.ready-t.due >= s.shortestDelay {
		s.delayed(Span{time.Duration(t.due), time.Duration(t.ready)})
	}
	s.sample.add(node, t, count)
}

func (s *shard) unanswered(node int, t times) {
	n := s.node(node)
	if t.written >= n.last && (n.owedSince == 0 || t.written < n.owedSince) {
		n.owedSince = t.written
	}
	n.owedUntil = t.done
	s.sample.add(node, t, 1)
}

// waited notes that a reply was due at a time before the end of a node's latest silence.
func (s *shard) waited(node int, due int64) {
	n := &s.nodes[node]
	from := time.Duration(max(due, n.silentFrom))
	if n.stall > 0 {
		stall := &s.stalls[n.stall-1]
		stall.From = min(stall.From, from)
		return
	}
	for len(s.stalls) == maxSpans {
		s.shortest *= 2
		s.stalls = slices.DeleteFunc(s.stalls, func(stall Stall) bool { return int64(stall.Length()) < s.shortest })
		for i := range s.nodes {
			s.nodes[i].stall = 0 // a stall that is added twice is merged in the end
		}
	}
	s.stalls = append(s.stalls, Stall{Span{from, time.Duration(n.silentUntil)}, node, time.Duration(n.silentFrom)})
	n.stall = len(s.stalls)
}

// delayed notes a time in which the worker did not get to a request that was due. Delays that
// end together are one. Others stay apart, since the worker has run in between.
func (s *shard) delayed(delay Span) {
	if n := len(s.delays); n > 0 && (s.delays[n-1].Until-delay.Until).Abs() < Shortest/2 {
		s.delays[n-1].From = min(s.delays[n-1].From, delay.From)
		return
	}
	for len(s.delays) == maxSpans {
		s.shortestDelay *= 2
		s.delays = slices.DeleteFunc(s.delays, func(d Span) bool { return int64(d.Length()) < s.shortestDelay })
	}
	s.delays = append(s.delays, delay)
}

func (s Span) union(other Span) Span { return Span{min(s.From, other.From), max(s.Until, other.Until)} }
