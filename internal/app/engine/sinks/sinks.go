// Package sinks holds small recorders of requests that a run and its agents
// share: a counter, a digest, a clock, a filter for errors, and ways to combine them.
// None takes a lock for a request that succeeds.
package sinks

import (
	"slotbench/internal/load/request"
)

// All passes each request to several sinks, one after the other.
type All []request.Sink

// Join returns one list of the given sinks. Of a sink that is a list itself, it takes
// the members. It leaves out nil.
func Join(list ...request.Sink) (all All) {
	for _, sink := range list {
		if several, ok := sink.(All); ok {
			all = append(all, several...)
		} else if sink != nil {
			all = append(all, sink)
		}
	}
	return all
}

// Record passes a request to all sinks.
func (s All) Record(worker int, r *request.Request) {
	for _, sink := range s {
		sink.Record(worker, r)
	}
}

// RecordBatch passes a batch to all sinks.
func (s All) RecordBatch(worker int, b *request.Batch) {
	for _, sink := range s {
		request.RecordBatch(sink, worker, b)
	}
}

// Shifted is a sink that adds a phase's start offset to the timestamps of its
// requests, making them relative to the start of the measurement.
type Shifted struct {
	Next  request.Sink
	Start int64
}

// Record passes the request to the next sink, with shifted timestamps.
func (s *Shifted) Record(worker int, r *request.Request) {
	r.Shift(s.Start)
	s.Next.Record(worker, r)
}

// After returns a sink that leaves out the requests of a warm-up, and makes the timestamps of
// the others relative to its end.
func After(warmupNanos int64, next request.Sink) request.Sink {
	if warmupNanos == 0 {
		return next
	}
	return &Warm{Shifted{Next: next, Start: -warmupNanos}}
}

// Warm is the sink that After returns for a warm-up.
type Warm struct{ Shifted }

// Record implements request.Sink.
func (w *Warm) Record(worker int, r *request.Request) {
	if r.Due+w.Start >= 0 {
		w.Shifted.Record(worker, r)
	}
}
