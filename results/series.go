package results

import (
	"math"
	"sync"

	"slotbench/internal/base/notice"
)

// spanCounts counts the requests that ended in one interval.
type spanCounts struct {
	succeeded, errors, redirected int64
	bytesOut, bytesIn             int64
	lag                           int64 // longest lag of a worker; 0 in a closed loop
	reads                         reads
}

func (c *spanCounts) merge(from spanCounts) {
	c.succeeded += from.succeeded
	c.errors += from.errors
	c.redirected += from.redirected
	c.bytesOut += from.bytesOut
	c.bytesIn += from.bytesIn
	c.lag = max(c.lag, from.lag)
	c.reads.merge(from.reads)
}

// span holds the counts and response times of the requests that ended in one interval.
type span struct {
	spanCounts
	response *coarseDist
	ops      []*opSpan   // by operation, for the first MaxSeriesOps; nil if it had no requests
	streamed streamedOps // only while the span waits for the log of StreamIntervals
}

func newSpan() *span { return &span{response: newCoarseDist()} }

// moveTo moves all content of the span to another span.
func (s *span) moveTo(into *span) {
	into.spanCounts.merge(s.spanCounts)
	into.response.merge(s.response)
	s.response.reset()
	into.takeOps(s.ops)
	*s = span{response: s.response}
}

// series divides the run into intervals of equal length. Span i holds the
// requests that ended from begin + i·width to begin + (i+1)·width.
type series struct {
	mu    sync.Mutex
	begun bool
	begin int64 // on the run clock: due time of the first recorded request
	width int64 // nanoseconds
	step  int64 // the first width, after which the workers always hand over their records
	used  int   // number of spans in use
	// total holds the response times of all finished intervals of all
	// workers. Live reads it.
	total *coarseDist
	names liveNames // the same by operation and iteration
	spans []*span

	unlogged *unlogged // nil without an IntervalLog
}

func (t *series) init(width int64) {
	t.width = width
	t.step = width
	t.total = newCoarseDist()
	t.spans = make([]*span, 0, MaxIntervals)
}

// span returns the span with an index, which it makes if no interval has needed it yet.
func (t *series) span(i int) *span {
	for len(t.spans) <= i {
		t.spans = append(t.spans, newSpan())
	}
	return t.spans[i]
}

// nextInterval moves a worker on to a new interval and returns its bounds. The
// new interval is the one in which the worker's next request ended. If begun is
// true, nextInterval first adds the worker's records for its previous interval,
// which began at start.
func (t *series) nextInterval(s *workerSpan, start int64, begun bool, due, done int64) (spanStart, spanEnd int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.begun {
		t.begun, t.begin = true, min(due, done)
	}
	if begun {
		t.take(s, start)
	}
	spanStart = t.begin + max(0, (done-t.begin)/t.step)*t.step
	return spanStart, spanStart + t.step
}

// spanAt returns the span that contains an instant, and widens all spans if none does.
func (t *series) spanAt(instant int64) *span {
	for (instant-t.begin)/t.width >= MaxIntervals {
		t.coarsen()
	}
	i := int((instant - t.begin) / t.width)
	t.used = max(t.used, i+1)
	return t.span(i)
}

// notices says whether the spans are wider than the interval that was asked for.
func (t *series) notices() (found notice.List) {
	if t.width > t.step {
		found.Addf(intervalsWidened, "the time series has intervals of %g s, because it is limited to %d intervals", float64(t.width)/1e9, MaxIntervals)
	}
	return found
}

// take adds a worker's records to the span that contains start, and empties p.
func (t *series) take(p *workerSpan, start int64) {
	if t.unlogged != nil {
		t.unlogged.add(p, start)
	}
	t.names.take(p)
	into := t.spanAt(start)
	into.spanCounts.merge(p.spanCounts)
	p.spanCounts = spanCounts{}
	for op := range p.ops {
		of := &p.ops[op]
		if of.response.n == 0 && of.bytesOut+of.bytesIn == 0 {
			continue
		}
		t.total.merge(of.response)
		into.response.merge(of.response)
		if op < MaxSeriesOps {
			into.op(op).take(of)
		}
		of.response.reset()
		of.bytesOut = 0
		of.bytesIn = 0
	}
}

// coarsen merges adjacent intervals in pairs. This stalls the calling worker for
// a quarter of a millisecond, but happens only when the length of the run has
// doubled.
func (t *series) coarsen() {
	if t.width > math.MaxInt64/2/MaxIntervals {
		panic("results: time series beyond the range of the clock")
	}
	t.width *= 2
	for i := 1; i < t.used; i++ {
		t.spans[i].moveTo(t.spans[i/2])
	}
	t.used = (t.used + 1) / 2
}

// intervals returns the intervals for the run record. Their timestamps are
// relative to origin, an instant on the run clock. Plain ones have no histograms.
func (t *series) intervals(origin int64, plain bool) []Interval {
	all := make([]Interval, 0, t.used)
	for i, s := range t.spans[:t.used] {
		all = append(all, Interval{
			AtSeconds:  float64(t.begin+int64(i)*t.width-origin) / 1e9,
			Seconds:    float64(t.width) / 1e9,
			Requests:   s.succeeded,
			Errors:     s.errors,
			Redirected: s.redirected,
			BytesOut:   s.bytesOut,
			BytesIn:    s.bytesIn,
			LagMaxUS:   float64(s.lag) / 1e3,
			HitRatio:   s.reads.ratio(),
			P50US:      s.response.micros(50),
			P99US:      s.response.micros(99),
			P999US:     s.response.micros(99.9),
			MaxUS:      float64(s.response.max) / 1e3,

			LowerBounds: lowerBounds(s.response.unanswered, s.response.n, s.response.quantile),
		})
		if !plain {
			all[i].ResponseHDR = s.response.hdr()
		}
	}
	return all
}

// Live is an approximate snapshot of a run that is still in progress.
type Live struct {
	Requests, Errors int64 // completed requests; the latest few of each worker may be missing
	Conditional      int64 // those of them that are steps with `when`, which do not count toward a run's length
	// The fields below describe the last complete interval. A worker
	// completes an interval when it gets a reply in a later one. If Until
	// does not advance, the workers are not getting replies.
	Until     int64 // end of this interval on the run clock, in nanoseconds; 0: no interval is complete
	OpsPerSec float64
	P50US     float64 // response time, within 1 %
	P99US     float64
	HitRatio  *float64 // nil if there were no reads, or if other processes sent the requests
	LagP99US  float64  // lag of the slowest worker so far; 0 in a closed loop
	Latest    int      // the process with the largest lag, by the number passed to Hear; meaningless without other processes
}

// Live returns the current figures for a progress line. It may be called at any
// time.
func (r *Recorder) Live() Live {
	r.series.mu.Lock()
	defer r.series.mu.Unlock()
	own, hitRatio := r.ownProgress()
	l := Live{HitRatio: hitRatio}
	l.add(own, 0)
	last := newCoarseDist()
	for from, p := range r.remote {
		l.add(p, from)
		last.merge(p.last)
	}
	if last.n == 0 {
		last = own.last
	}
	l.P50US, l.P99US = last.micros(50), last.micros(99)
	return l
}

// add adds the counts and rates of one process.
func (l *Live) add(p *progress, process int) {
	l.Requests += p.requests
	l.Errors += p.errors
	l.Conditional += p.conditional
	if lag := float64(p.lag) / 1e3; lag > l.LagP99US {
		l.LagP99US, l.Latest = lag, process
	}
	if p.width > 0 {
		l.Until = max(l.Until, p.until)
		l.OpsPerSec += float64(p.succeeded) * 1e9 / float64(p.width)
	}
}

// LiveBounds holds the upper bounds of the buckets in LiveResponse.Below, in
// seconds.
var LiveBounds = []float64{
	50e-6, 100e-6, 200e-6, 500e-6, 1e-3, 2e-3, 5e-3, 10e-3, 20e-3, 50e-3, 100e-3, 200e-3, 500e-3, 1, 2, 5, 10,
}

// LiveResponse holds the response times of a run in progress, from all complete
// intervals.
type LiveResponse struct {
	Count      uint64
	SumSeconds float64
	Below      []uint64 // cumulative count for each of LiveBounds; the bounds are accurate to 1 %
}

// LiveResponse returns the response times so far. It may be called at any
// time.
func (r *Recorder) LiveResponse() LiveResponse {
	t := &r.series
	t.mu.Lock()
	defer t.mu.Unlock()
	all := newLiveTally()
	all.addTimes(t.total)
	for _, p := range r.remote {
		all.addTimes(p.total)
	}
	return all.times()
}

// workerSpan holds a worker's records of the current interval. The worker adds
// them to the shared series at the end of the interval.
type workerSpan struct {
	spanCounts
	ops        []workerOpSpan
	iterations liveTallies
}

// workerOpSpan holds a worker's records of one operation in an interval.
type workerOpSpan struct {
	opCounts
	response          *coarseDist
	bytesOut, bytesIn int64
}

type opCounts struct{ requests, errors, misses int64 }

func newWorkerSpan(ops int) *workerSpan {
	p := &workerSpan{ops: make([]workerOpSpan, ops)}
	for i := range p.ops {
		p.ops[i].response = newCoarseDist()
	}
	return p
}

// opSpan holds the requests of one operation that ended in one interval. There
// are many opSpans. To save memory, each of their cells covers opCells cells of
// a coarseDist. A quantile is at most 3.2 % too high.
type opSpan struct {
	moments
	cells             [coarseSize / opCells]uint32
	bytesOut, bytesIn int64
}

const opCells = 4

// op returns the span of an operation, and creates it if necessary.
func (s *span) op(i int) *opSpan {
	for i >= len(s.ops) {
		s.ops = append(s.ops, nil)
	}
	if s.ops[i] == nil {
		s.ops[i] = &opSpan{moments: moments{min: math.MaxInt64}}
	}
	return s.ops[i]
}

// takeOps adds the records of another span's operations to s. The caller no
// longer needs that span. takeOps therefore reuses its memory where possible,
// which keeps the waiting worker's stall short.
func (s *span) takeOps(ops []*opSpan) {
	if len(s.ops) < len(ops) {
		s.ops, ops = ops, s.ops
	}
	for i, op := range ops {
		switch {
		case op == nil:
		case s.ops[i] == nil:
			s.ops[i] = op
		default:
			s.ops[i].merge(op)
		}
	}
}

// take adds a worker's records.
func (s *opSpan) take(p *workerOpSpan) {
	first, last := coarseCell(min(p.response.min, MaxNanos)), coarseCell(min(p.response.max, MaxNanos))
	for i := first; i <= last; i++ {
		s.cells[i/opCells] += uint32(p.response.cells[i])
	}
	s.moments.merge(&p.response.moments)
	s.bytesOut += p.bytesOut
	s.bytesIn += p.bytesIn
}

func (s *opSpan) merge(from *opSpan) {
	first, last := coarseCell(min(from.min, MaxNanos))/opCells, coarseCell(min(from.max, MaxNanos))/opCells
	for i := first; i <= last; i++ {
		s.cells[i] += from.cells[i]
	}
	s.moments.merge(&from.moments)
	s.bytesOut += from.bytesOut
	s.bytesIn += from.bytesIn
}

// hdr returns the histogram in base64. Each sample is counted at the upper
// end of its cell.
func (s *opSpan) hdr() string {
	fine := newCoarseDist()
	fine.moments = s.moments
	for i, n := range s.cells {
		fine.cells[min((i+1)*opCells, coarseSize)-1] = uint64(n)
	}
	return fine.hdr()
}

// operation returns the time series of one operation, or nil if it is not among
// the first MaxSeriesOps.
func (t *series) operation(op int) *OperationIntervals {
	if op >= MaxSeriesOps {
		return nil
	}
	all := &OperationIntervals{
		Requests: make([]int64, t.used), MeanUS: make([]float64, t.used), MinUS: make([]float64, t.used),
		MaxUS: make([]float64, t.used), ResponseHDR: make([]string, t.used),
		BytesOut: make([]int64, t.used), BytesIn: make([]int64, t.used),
	}
	for i, s := range t.spans[:t.used] {
		if op >= len(s.ops) || s.ops[op] == nil {
			continue
		}
		of := s.ops[op]
		all.BytesOut[i] = of.bytesOut
		all.BytesIn[i] = of.bytesIn
		if of.n == 0 { // all replies were errors
			continue
		}
		all.Requests[i] = of.n - of.unanswered
		all.MeanUS[i] = math.Round(of.sum.float()/float64(of.n)) / 1e3
		all.MinUS[i], all.MaxUS[i] = float64(of.min)/1e3, float64(of.max)/1e3
		all.ResponseHDR[i] = of.hdr()
	}
	return all
}
