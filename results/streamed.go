package results

import (
	"bytes"
	"cmp"
	"io"
	"math"

	"slotbench/internal/load/request"
)

// StreamIntervals is like LogIntervals, for a log that another process reads. Its lines
// also have the operations, which a Streamed needs.
func (r *Recorder) StreamIntervals(w io.Writer) *IntervalLog {
	l := r.LogIntervals(w, new(Record))
	r.series.unlogged.streams = true
	return l
}

// streamedOps holds the records of each operation; nil: it had no request yet.
type streamedOps []*workerOpSpan

func (all *streamedOps) add(op int, from *workerOpSpan) {
	for len(*all) <= op {
		*all = append(*all, nil)
	}
	if (*all)[op] == nil {
		(*all)[op] = &workerOpSpan{response: newCoarseDist()}
	}
	into := (*all)[op]
	into.requests += from.requests
	into.errors += from.errors
	into.misses += from.misses
	into.bytesOut += from.bytesOut
	into.bytesIn += from.bytesIn
	into.response.merge(from.response)
}

func (all streamedOps) reset() {
	for _, of := range all {
		if of != nil {
			of.response.reset()
			*of = workerOpSpan{response: of.response}
		}
	}
}

func (all streamedOps) encode() []byte {
	var c codec
	for op, of := range all {
		if of != nil && of.requests > 0 {
			c.size(op, request.MaxOps)
			c.streamedOp(of)
		}
	}
	return c.text
}

func (c *codec) streamedOp(of *workerOpSpan) {
	c.int(&of.requests, &of.errors, &of.misses, &of.bytesOut, &of.bytesIn)
	c.coarse(of.response)
}

// Streamed adds up the intervals of a recorder in another process. They replace its State if
// that process is lost. They lack service times, kinds of errors, nodes, slots and windows.
type Streamed struct {
	into *Recorder
	sum  loggedSum
	ops  streamedOps
	op   workerOpSpan // scratch
}

// NewStreamed returns a Streamed for a recorder that has the options of r, and is aligned at 0.
func (r *Recorder) NewStreamed() *Streamed {
	s := &Streamed{into: r, sum: loggedSum{scratch: newSpan()}, op: workerOpSpan{response: newCoarseDist()}}
	s.sum.series.init(int64(r.options.Interval))
	return s
}

// Add adds whole lines of the log that StreamIntervals has returned.
func (s *Streamed) Add(lines []byte) error {
	for text := range bytes.Lines(lines) {
		in, err := s.sum.addLine(text)
		if err != nil {
			return err
		}
		if in == nil {
			continue
		}
		for c := (codec{text: in.Operations, reads: true}); c.at < len(c.text); {
			op := c.size(0, len(s.into.options.Ops)-1)
			clear(s.op.response.cells[:])
			if c.streamedOp(&s.op); c.bad {
				return errState
			}
			s.ops.add(op, &s.op)
			if op < MaxSeriesOps {
				s.sum.spanOf(in).op(op).take(&s.op)
			}
		}
	}
	return nil
}

// Salvage adds the intervals to the recorder that made s, and returns their load, which began
// at origin. Throughput is then measured until their end, since a part of the load is missing
// after it. Call Salvage at most once.
func (s *Streamed) Salvage(origin int64) (AgentLoad, error) {
	sum := &s.sum
	from := s.shard()
	s.into.shards[0].add(from)
	return AgentLoad{
		Requests: from.requests, Errors: from.errors, Sent: from.sent, BytesOut: from.bytesOut, BytesIn: from.bytesIn,
		OpsPerSec:     perSecond(sum.succeeded, sum.seconds-float64(origin)/1e9),
		ResponseP99US: sum.series.total.micros(99),
		BusyShare:     []float64{},
	}, s.into.series.add(&sum.series)
}

// shard returns the intervals as the records of a worker.
func (s *Streamed) shard() *shard {
	sum := &s.sum
	m := newShard(&s.into.options, 0)
	m.requests = sum.succeeded + sum.errors
	m.errors = sum.errors
	m.sent = m.requests
	m.bytesOut = sum.bytesOut
	m.bytesIn = sum.bytesIn
	m.atLeast = sum.series.total.unanswered
	m.reads = sum.reads
	m.wholeUntil = int64(math.Round(sum.seconds * 1e9))
	m.lastAnswer = m.wholeUntil
	if m.errors > 0 {
		m.kinds[unclassifiedKind] = m.errors
	}
	if m.pacing != nil {
		m.pacing.offered = m.requests
		m.pacing.sent = m.sent
	}
	for i, in := range sum.series.spans[:sum.series.used] {
		if start := int64(i) * sum.series.width; in.succeeded > 0 {
			middle := (start + min(start+sum.series.width, m.wholeUntil)) / 2
			m.flow.Add(middle, middle, in.succeeded, true)
		}
	}
	for op, of := range s.ops {
		if of != nil {
			m.ops[op] = opShard{
				requests: of.requests, errors: of.errors, misses: of.misses, bytesOut: of.bytesOut, bytesIn: of.bytesIn,
				response: of.response.fine(), service: m.ops[op].service,
			}
		}
	}
	return m
}

// earliest returns the earlier of two instants, of which 0 means none.
func earliest(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }
