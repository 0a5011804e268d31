// Package streamspec describes the streams of a phase in a form that can be sent to
// another machine, and makes the streams from it. It opens no socket.
package streamspec

import (
	"cmp"
	"context"
	"time"

	"slotbench/internal/load/request"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// Spec describes the streams of a phase. Every machine that has the workload
// can make the same streams from a spec. So several machines can divide the
// streams among themselves.
type Spec struct {
	Preload bool // use the preload's streams instead of the workload's
	Stage   int  // of a preload of commands
	// SteadyRate is the rate of the load that follows a preload; 0: unknown.
	SteadyRate float64
	First      int // index of the first stream
	Streams    int // number of streams on all machines
	// Measured is the number of streams in the measurement. It matters if
	// the workload gives each stream its own keys.
	Measured int
	// Set identifies a set of streams. A later spec with the same number
	// continues these streams. 0 means new streams.
	Set int
	// Standalone is true if the keys of one command may be in different slots.
	Standalone bool
	// Warming leaves out some of the requests; nil: all are sent.
	Warming *Warming

	Arrival  workloads.Arrival
	Rate     float64          // requests a second, for all streams together; 0: as fast as possible
	Phase    *workloads.Phase // a phase whose rate is used instead of Rate; nil: Rate is used
	Capacity float64          // the measured capacity, for a Phase whose rate is a share of it
	Number   int              // index of the phase
	Wait     request.WaitTime // of the clients of a closed loop

	// Trace replaces the workload's streams with those of a trace, and
	// Removal with streams that remove the run's keys. At most one of them
	// is set.
	Trace   *TraceOrder
	Removal *RemovalOrder

	// Reader adds up what the agents report from reading Trace. It stays in this
	// process.
	Reader *replay.Trace `json:"-"`
}

// Open reports whether the requests have due times.
func (r *Spec) Open() bool {
	return r.Rate > 0 || r.Phase != nil || r.Trace != nil && r.Trace.Options.Speed > 0
}

// TraceOrder describes the trace that agents replay. Each agent reads all of it.
type TraceOrder struct {
	replay.Order
	ReadFor time.Duration // the longest time to read ahead before the start; 0: until the queue is full
}

// RecordedStreams returns the number of streams for recorded clients: one for each thread of each
// machine. threads limits a driver's workers, unless it is 0.
func RecordedStreams(clients, machines, workers, threads int) int {
	return min(clients, machines*min(workers, cmp.Or(threads, workers)))
}

// StartTrace begins to read a trace. readFor is as in a TraceOrder.
func StartTrace(ctx context.Context, t *replay.Trace, streams int, cluster bool, readFor time.Duration) ([]request.Stream, error) {
	reading := ctx
	if readFor > 0 {
		var cancel context.CancelFunc
		reading, cancel = context.WithTimeout(ctx, readFor)
		defer cancel()
	}
	err := t.Start(reading, streams, cluster)
	if reading.Err() != nil {
		err = context.Cause(ctx)
	}
	return TraceStreams(t), err
}

// TraceStreams returns the streams of a trace in the form that a driver needs.
func TraceStreams(t *replay.Trace) []request.Stream {
	var streams []request.Stream
	for _, s := range t.Streams() {
		stream := request.Stream{Source: s}
		if !t.Closed() {
			stream.Schedule = s.Schedule()
		}
		streams = append(streams, stream)
	}
	return streams
}

// RemovalOrder tells the agents to remove the keys that they have written.
type RemovalOrder struct {
	Command string
	PerSec  float64 // limit of removed keys per second, for all agents together

	Standalone bool // as in the Spec of the loads that wrote the keys
}
