package results

import "math"

// workerSpan holds a worker's records of the current interval. The worker adds
// them to the common series at the end of the interval.
type workerSpan struct {
	spanCounts
	ops []workerOpSpan
}

// workerOpSpan holds a worker's records of one operation in an interval.
type workerOpSpan struct {
	response   *coarseDist
	unanswered int64 // requests without a reply, whose times are lower bounds
}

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
	unanswered int64
	cells      [coarseSize / opCells]uint32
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
// longer needs that span. takeOps therefore uses its memory where possible:
// that is fast, and a worker waits for the result.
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
	s.unanswered += p.unanswered
}

func (s *opSpan) merge(from *opSpan) {
	first, last := coarseCell(min(from.min, MaxNanos))/opCells, coarseCell(min(from.max, MaxNanos))/opCells
	for i := first; i <= last; i++ {
		s.cells[i] += from.cells[i]
	}
	s.moments.merge(&from.moments)
	s.unanswered += from.unanswered
}

// hdr returns the histogram in base64. Each time is counted at the upper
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
	}
	for i, s := range t.spans[:t.used] {
		if op >= len(s.ops) || s.ops[op] == nil {
			continue
		}
		of := s.ops[op]
		all.Requests[i] = of.n - of.unanswered
		all.MeanUS[i] = math.Round(of.sum.float()/float64(of.n)) / 1e3
		all.MinUS[i], all.MaxUS[i] = float64(of.min)/1e3, float64(of.max)/1e3
		all.ResponseHDR[i] = of.hdr()
	}
	return all
}
