package wire

import (
	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// A reply can make another request due, its follow-up: the write after a read that missed, or the
// next step of an iteration. If a step misses, that write comes before the next step.

// iteration is an iteration that has begun. Only one of its requests is pending at a time.
type iteration struct {
	request.Iteration
	later flights // the steps after that request; they count toward the queue limit
}

// takeSteps takes the other steps of the iteration that a request begins, and returns their number.
func (c *core) takeSteps(first *flight, source request.Source) int64 {
	it := c.pool.takeIteration()
	it.Iteration = request.NewIteration(first.Step())
	first.iteration = it
	for range it.Steps - 1 {
		f := c.pool.take()
		if !source.Next(&f.Request) {
			panic("wire: a source has ended within an iteration")
		}
		c.pool.filled(f)
		c.queuedBytes += f.queueCost()
		it.later.pushBack(f)
	}
	return int64(it.later.len)
}

// recordAndFollow records a request that has ended, and sends its follow-up if it has one. The
// client of a closed loop waits for that too.
func (c *core) recordAndFollow(f *flight, now int64) {
	next := c.fillFor(f)
	it := f.iteration
	if it != nil {
		it.Add(&f.Request, next != nil || it.later.len > 0)
		stopped := c.aborted != ""
		if next == nil && !it.Ended && !stopped {
			next = c.nextStep(it)
			c.extendDrain(now)
		}
	}
	c.sink.Record(c.worker, &f.Request)
	if next == nil {
		c.dropIteration(it)
		return
	}
	next.client = f.client
	next.iteration = it
	if c.closed {
		c.clients[f.client].out++
	}
	if it == nil {
		c.issue(next, now, now)
		return
	}
	c.start(next, now, now)
	// The oldest iterations go first. Otherwise each step would wait for the whole backlog of a stall.
	waiting := c.nodes[next.node].queue.head
	c.place(next, waiting != nil && now-it.Nanos <= waiting.Due, now)
}

// extendDrain gives a step after the end of the load the whole drain time, so that a long
// iteration can finish. That does not hold behind a backlog, which may take any time.
func (c *core) extendDrain(now int64) {
	if c.stage == stageDraining && len(c.waiting) == 0 {
		c.drainUntil = now + c.drain
	}
}

// fillFor returns the write that follows a request, or nil unless that is a read which missed.
func (c *core) fillFor(f *flight) *flight {
	if c.refill == nil || f.Status != request.Miss || f.Write {
		return nil
	}
	fill := c.pool.take()
	if !c.refill(c.worker, &f.Request, &fill.Request) {
		c.pool.put(fill)
		return nil
	}
	c.pool.filled(fill)
	return fill
}

func (c *core) nextStep(it *iteration) *flight {
	f := it.later.pop()
	c.queuedBytes -= f.queueCost()
	return f
}

// dropIteration frees an iteration, which may be nil. Steps that it has not reached get no outcome.
func (c *core) dropIteration(it *iteration) {
	if it == nil {
		return
	}
	for it.later.len > 0 {
		c.pool.put(c.nextStep(it))
	}
	c.pool.putIteration(it)
}

// checkExpected fails a step whose reply is not one that it expects. The request must have its lookups.
func (c *core) checkExpected(f *flight, reply *resp.Reply) {
	step := f.Step()
	if step == nil || step.Expects == nil || !f.Status.Succeeded() || step.Expects(&f.Request, reply.Raw) {
		return
	}
	f.MarkUnexpected()
	if c.isFirstWrong(request.ClassUnexpected) {
		c.book.quotes.Note(request.ClassUnexpected, step.Expectation+", but got "+describeReply(reply))
	}
}
