package results

import (
	"math"
	"slices"
	"sync/atomic"
	"time"

	"slotbench/internal/load/request"
)

// ClientRequests holds the requests of one simulated client.
type ClientRequests struct {
	Operations []ClientOperation `json:"operations"` // those with a successful request
}

// ClientOperation holds the successful requests of one client and one operation. Each
// list has an element for each second, up to the last in which such a request ended.
type ClientOperation struct {
	Name        string    `json:"name"`
	Requests    []int64   `json:"requests"`
	MeanUS      []float64 `json:"mean_us"` // mean response time; 0: no request
	BytesOut    []int64   `json:"bytes_out"`
	BytesIn     []int64   `json:"bytes_in"`
	Hits        []int64   `json:"hits"`
	Misses      []int64   `json:"misses"`
	Moved       []int64   `json:"moved"`
	Ask         []int64   `json:"ask"`
	ResponseHDR string    `json:"response_hdr"` // of the whole measurement, with two significant digits
}

// maxClientSeconds limits the product of clients, operations and seconds that a
// ClientRecorder keeps. Each takes 80 bytes.
const maxClientSeconds = 1 << 22

// ClientRecorder counts and times requests by client, operation and second. The load
// must have one stream for each client. Like a Recorder, it takes no lock.
type ClientRecorder struct {
	clients int
	ops     []string     // names, indexed by request.Op
	seconds int          // the limit of each series
	begin   atomic.Int64 // due time of the first recorded request, or notBegun
	shards  [][]*clientSeries
}

const notBegun = math.MinInt64

// clientSeries holds what one worker has recorded of one client and one operation.
type clientSeries struct {
	seconds []clientSecond
	cells   map[int]uint64 // of a coarseDist, which is too large to have for each client
	cut     bool           // a request ended after the last second that is kept
}

type clientSecond struct {
	requests, nanos   int64
	bytesOut, bytesIn int64
	moved, ask        int64
	reads             reads
}

// NewClientRecorder returns a ClientRecorder for the given numbers of workers and
// clients, and names of operations.
func NewClientRecorder(workers, clients int, ops []string) *ClientRecorder {
	r := &ClientRecorder{clients: clients, ops: ops, seconds: max(1, maxClientSeconds/(clients*len(ops)))}
	r.begin.Store(notBegun)
	for range workers {
		r.shards = append(r.shards, make([]*clientSeries, clients*len(ops)))
	}
	return r
}

// Record counts and times a request that the given worker has completed, if it succeeded.
func (r *ClientRecorder) Record(worker int, q *request.Request) {
	if !q.Status.Succeeded() || q.Stream < 0 || int(q.Stream) >= r.clients {
		return
	}
	if r.begin.Load() == notBegun {
		r.begin.CompareAndSwap(notBegun, q.Due)
	}
	series := &r.shards[worker][int(q.Stream)*len(r.ops)+int(q.Op)]
	if *series == nil {
		*series = &clientSeries{cells: map[int]uint64{}}
	}
	s := *series
	nanos := min(max(0, q.ResponseNanos()), MaxNanos)
	s.cells[coarseCell(nanos)]++
	at := int(max(0, q.Done-r.begin.Load()) / int64(time.Second))
	if at >= r.seconds {
		s.cut = true
		return
	}
	s.add(at, clientSecond{
		requests: 1, nanos: nanos, bytesOut: int64(len(q.Frame)), bytesIn: int64(q.BytesIn),
		moved: int64(q.Moved), ask: int64(q.Ask), reads: readsOf(q, 1),
	})
}

func (s *clientSeries) add(at int, from clientSecond) {
	if missing := at + 1 - len(s.seconds); missing > 0 {
		s.seconds = append(s.seconds, make([]clientSecond, missing)...)
	}
	into := &s.seconds[at]
	into.requests += from.requests
	into.nanos += from.nanos
	into.bytesOut += from.bytesOut
	into.bytesIn += from.bytesIn
	into.moved += from.moved
	into.ask += from.ask
	into.reads.merge(from.reads)
}

// Fill is like Result, but adds the clients and the warning to a record.
func (r *ClientRecorder) Fill(rec *Record) {
	cut := false
	for client := range r.clients {
		var ops []ClientOperation
		for op, name := range r.ops {
			sum := r.merged(client*len(r.ops) + op)
			cut = cut || sum.cut
			if len(sum.cells) > 0 {
				ops = append(ops, sum.result(name))
			}
		}
		rec.Clients = append(rec.Clients, ClientRequests{ops})
	}
	if cut {
		rec.Notify(clientSeriesCut.Newf("the series by client cover only the first %d s, because there are so many clients", r.seconds))
	}
}

// merged returns the sum of all workers' series with an index.
func (r *ClientRecorder) merged(index int) *clientSeries {
	sum := &clientSeries{cells: map[int]uint64{}}
	for _, shard := range r.shards {
		s := shard[index]
		if s == nil {
			continue
		}
		sum.cut = sum.cut || s.cut
		for at, second := range slices.Backward(s.seconds) { // so that the sum grows only once
			sum.add(at, second)
		}
		for cell, n := range s.cells {
			sum.cells[cell] += n
		}
	}
	return sum
}

func (s *clientSeries) result(name string) ClientOperation {
	op := ClientOperation{Name: name}
	for _, second := range s.seconds {
		op.Requests = append(op.Requests, second.requests)
		op.MeanUS = append(op.MeanUS, float64(second.nanos/max(1, second.requests))/1e3)
		op.BytesOut = append(op.BytesOut, second.bytesOut)
		op.BytesIn = append(op.BytesIn, second.bytesIn)
		op.Hits = append(op.Hits, second.reads.hits)
		op.Misses = append(op.Misses, second.reads.misses)
		op.Moved = append(op.Moved, second.moved)
		op.Ask = append(op.Ask, second.ask)
	}
	response := newCoarseDist()
	for cell, n := range s.cells {
		response.cells[cell] = n
	}
	op.ResponseHDR = response.hdr()
	return op
}
