package sinks

import (
	"sync/atomic"

	"slotbench/internal/load/request"
	"slotbench/internal/load/throughput"
	"slotbench/results"
)

// Counter counts the requests of a phase that is not measured. Its sums may be
// read while workers record.
type Counter struct{ shards []counterShard }

type counterShard struct {
	ended, errors atomic.Int64
	kinds         map[string]int64 // number of errors of each kind; read only after the phase
	flow          throughput.Flow  // read only after the phase
	_             [104]byte        // keeps the workers' counters on separate cache lines
}

// NewCounter returns a counter for the given number of workers.
func NewCounter(workers int) *Counter {
	return &Counter{make([]counterShard, workers)}
}

// Record counts a request.
func (c *Counter) Record(worker int, r *request.Request) {
	if r.Stream == request.FillStream {
		return
	}
	shard := &c.shards[worker]
	shard.ended.Add(1)
	shard.flow.Add(r.Arrival(), r.Done, 1, r.Status.Succeeded())
	if !r.Status.Succeeded() {
		shard.errors.Add(1)
		shard.note(r)
	}
}

// RecordBatch counts the requests of a batch.
func (c *Counter) RecordBatch(worker int, b *request.Batch) {
	shard := &c.shards[worker]
	shard.ended.Add(int64(len(b.Items)))
	shard.flow.Add(b.Due, b.Done, int64(len(b.Items)), true)
}

// ErrorKind returns the kind of a failed request's error. The recorder uses the
// same kinds.
func ErrorKind(r *request.Request) string {
	if r.Status == request.Failed && r.Err != "" {
		return r.Err
	}
	return r.Status.String()
}

// note counts an error by its kind.
func (s *counterShard) note(r *request.Request) {
	kind := ErrorKind(r)
	if s.kinds == nil {
		s.kinds = map[string]int64{}
	}
	if _, known := s.kinds[kind]; known || len(s.kinds) < results.MaxErrorKinds {
		s.kinds[kind]++
	}
}

// ErrorKinds returns the number of errors of each kind. Call it only after all
// workers have stopped recording.
func (c *Counter) ErrorKinds() map[string]int64 {
	all := map[string]int64{}
	for i := range c.shards {
		for kind, n := range c.shards[i].kinds {
			all[kind] += n
		}
	}
	return all
}

// Sums returns how many requests have ended, and how many of them failed.
func (c *Counter) Sums() (ended, errors int64) {
	for i := range c.shards {
		ended += c.shards[i].ended.Load()
		errors += c.shards[i].errors.Load()
	}
	return ended, errors
}

// Set stores the counts that an agent has reported. The agent counts as a
// worker.
func (c *Counter) Set(agent int, ended, errors int64, kinds map[string]int64) {
	shard := &c.shards[agent]
	shard.ended.Store(ended)
	shard.errors.Store(errors)
	shard.kinds = kinds
}

// AddFlow adds the flow that an agent has reported at the end of the phase.
func (c *Counter) AddFlow(agent int, flow throughput.State) { c.shards[agent].flow.Merge(flow) }

// Flow returns the requests of all workers over time. Call it only after all
// workers have stopped recording.
func (c *Counter) Flow() *throughput.Flow {
	all := new(throughput.Flow)
	for i := range c.shards {
		all.Merge(c.shards[i].flow.State())
	}
	return all
}
