package foreignmoves

import (
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/load/request"
	"slotbench/results"
)

// period holds the requests that ended between two times.
type period struct {
	counts
	response *hdrhistogram.Histogram
	// redirected holds the response times of redirected requests, until a trail settles them.
	redirected *hdrhistogram.Histogram
	// These two are the same for the durations of iterations.
	iterations, redirectedIterations durations
}

// counts is a period without its response times.
type counts struct {
	from, until      time.Time
	requests, errors int64
	writes           int64 // estimated from the first request of each batch
	unanswered       int64
	longest          time.Duration
	redirects        results.Redirects
}

// histogramDigits gives percentiles to 1 %, with histograms small enough to merge at each reading.
const histogramDigits = 2

func newPeriod() *period {
	return &period{response: newHistogram(), redirected: newHistogram()}
}

func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, results.MaxNanos, histogramDigits)
}

// time adds n response times.
func (p *period) time(nanos, n int64) { p.timeIn(p.response, nanos, n) }

func (p *period) timeIn(h *hdrhistogram.Histogram, nanos, n int64) {
	p.longest = max(p.longest, time.Duration(nanos))
	_ = h.RecordValues(min(max(nanos, 0), results.MaxNanos), n) // cannot fail within the range
}

// add adds the counts that follow.
func (c *counts) add(next counts) {
	if c.from.IsZero() {
		c.from = next.from
	}
	if !next.until.IsZero() {
		c.until = next.until
	}
	c.requests += next.requests
	c.errors += next.errors
	c.writes += next.writes
	c.unanswered += next.unanswered
	c.longest = max(c.longest, next.longest)
	c.redirects.Moved += next.redirects.Moved
	c.redirects.Ask += next.redirects.Ask
	c.redirects.TryAgain += next.redirects.TryAgain
	c.redirects.Requests += next.redirects.Requests
}

// absorb adds the period that follows, and empties it.
func (p *period) absorb(next *period) {
	p.add(next.counts)
	if next.requests > 0 {
		p.response.Merge(next.response)
		next.response.Reset()
	}
	if next.redirects.Requests > 0 {
		p.redirected.Merge(next.redirected)
		next.redirected.Reset()
	}
	p.iterations.absorb(&next.iterations)
	p.redirectedIterations.absorb(&next.redirectedIterations)
	next.counts = counts{}
}

// window returns the period for the record of a measurement that began at origin, or nil
// if it has no requests.
func (p *period) window(origin time.Time) *results.Window {
	if p.requests == 0 || !p.until.After(p.from) {
		return nil
	}
	w := &results.Window{
		AtSeconds: max(0, p.from.Sub(origin).Seconds()), Seconds: p.until.Sub(p.from).Seconds(),
		Requests: p.requests, Errors: p.errors, Samples: p.response.TotalCount(),
		Iterations: p.iterations.latency(),
	}
	w.OpsPerSec = float64(p.requests-p.errors) / w.Seconds
	w.ServedPerSec = new(w.OpsPerSec)
	micros := func(percent float64) *float64 {
		return new(float64(min(p.response.ValueAtPercentile(percent), int64(p.longest))) / 1e3)
	}
	if w.Samples > 0 {
		w.MaxUS = micros(100)
	}
	if w.Samples >= results.MinMedianSamples {
		w.P50US = micros(50)
	}
	if w.Samples >= results.MinWindowSamples {
		w.P99US = micros(99)
	}
	if p.unanswered > 0 {
		w.LowerBounds = results.LowerBounds(*micros(100 * float64(w.Samples-p.unanswered+1) / float64(w.Samples)))
	}
	return w
}

// collector records requests until the next reading takes them.
type collector struct {
	shards     []shard
	own        ownSlots      // by slot: its redirects come from the run's own migration
	redirected chan struct{} // asks for an early reading
	spare, sum *period       // of take
}

// shard holds the requests of one worker.
type shard struct {
	mu     sync.Mutex // a reading holds it only to exchange the pointer
	period *period
	_      [112]byte // keeps workers off each other's cache lines
}

func newCollector(workers int, own ownSlots) *collector {
	c := &collector{shards: make([]shard, workers), own: own, redirected: make(chan struct{}, 1), spare: newPeriod(), sum: newPeriod()}
	for i := range c.shards {
		c.shards[i].period = newPeriod()
	}
	return c
}

// Record adds a request. As in the recorder, an error reply has no response time.
func (c *collector) Record(worker int, r *request.Request) {
	s := &c.shards[worker]
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.period
	p.requests++
	if r.Write {
		p.writes++
	}
	if r.Iteration != nil {
		p.timeIteration(r)
	}
	redirected := r.Redirected() && !c.own.has(r.Slot)
	switch {
	case redirected && r.Status.Succeeded():
		p.timeIn(p.redirected, r.ResponseNanos(), 1)
	case r.Status.Succeeded():
		p.time(r.ResponseNanos(), 1)
	case r.Status == request.Failed && !r.Unreached():
		p.errors++
	default:
		p.errors++
		p.unanswered++
		p.time(r.ResponseNanos(), 1)
	}
	if !redirected {
		return
	}
	p.redirects.Moved += int64(r.Moved)
	p.redirects.Ask += int64(r.Ask)
	p.redirects.TryAgain += int64(r.TryAgain)
	p.redirects.Requests++
	select {
	case c.redirected <- struct{}{}:
	default:
	}
}

// RecordBatch adds requests that succeeded together.
func (c *collector) RecordBatch(worker int, b *request.Batch) {
	n := int64(len(b.Items))
	if n == 0 {
		return
	}
	s := &c.shards[worker]
	s.mu.Lock()
	defer s.mu.Unlock()
	s.period.requests += n
	if b.Items[0].Write {
		s.period.writes += n
	}
	s.period.time(b.Done-b.Due, n)
}

// take returns the requests since the last call. The caller must empty the period before the next.
func (c *collector) take() *period {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		s.period, c.spare = c.spare, s.period
		s.mu.Unlock()
		c.sum.absorb(c.spare)
	}
	return c.sum
}
