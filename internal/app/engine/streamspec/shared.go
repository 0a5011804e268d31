package streamspec

import (
	"sync"

	"slotbench/internal/load/request"
	"slotbench/workloads"
)

// Continues reports whether all loads of a workload belong to one Set, since new streams would
// deal out the same keys again. Another program's command line starts over, as its original does.
func Continues(w *workloads.Workload) bool { return w.DealsOut() && !w.Verbatim() }

// shareAmong returns a source for each of some clients. If they are more or fewer than the
// streams, as in the search for the peak, each takes from the streams in turn.
func (m *Maker) shareAmong(clients int) []request.Source {
	commands := m.workload.Spec().Commands
	if n := len(m.sources); n == clients || n == 0 || (commands != nil && commands.OwnClients() > 0) {
		return m.sources[:min(n, clients)] // a client of one line must not block in another
	}
	streams := make([]lockedSource, len(m.sources))
	for i, source := range m.sources {
		streams[i].source = source
	}
	sources := make([]request.Source, clients)
	for i := range sources {
		sources[i] = &rotation{streams: streams, next: i % len(streams), step: clients}
	}
	return sources
}

type lockedSource struct {
	sync.Mutex
	source request.Source
	_      [40]byte // keeps the locks on separate cache lines
}

// rotation is the source of a client that shares its streams with others.
type rotation struct {
	streams    []lockedSource
	next, step int
	held       *lockedSource // stays locked until the client has all steps of an iteration
}

// lockNext returns the stream whose turn it is. The caller must unlock it.
func (c *rotation) lockNext() *lockedSource {
	s := &c.streams[c.next]
	c.next = (c.next + c.step) % len(c.streams)
	s.Lock()
	return s
}

// Next implements request.Source.
func (c *rotation) Next(r *request.Request) bool {
	if c.held == nil {
		c.held = c.lockNext()
	}
	more := c.held.source.Next(r)
	if !more || !r.HasNextStep() {
		c.held.Unlock()
		c.held = nil
	}
	return more
}

// NextBatch implements request.BatchSource.
func (c *rotation) NextBatch(b *request.Batch, n int) bool {
	s := c.lockNext()
	defer s.Unlock()
	batches, ok := s.source.(request.BatchSource)
	return ok && batches.NextBatch(b, n)
}
