package engine

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/results"
)

// observers lists all who watch a measurement. They are opened, started, stopped and
// asked for their parts in this order. So those that must stop with the load come before
// those that wait for something.
var observers = []func(context.Context, *engine, *measurement) (observer, error){
	observeUsage,
	observeNoise,
	observeLibrary,
	observeQuotas,
	observeThreads,
	observeRequests, // makes the recorder, which needs the noise and the threads, and is needed below
	observeClients,
	observeAcknowledgements,
	observeReplication,
	observeMemory,
	observeEvents,
	observeCauses, // its part needs that of the events
	observeDeliveries,
	observeIntervals,
}

// observer watches a measurement. It is opened before the nodes' counters are read, so
// what it sends then is not counted. Every field may be nil.
type observer struct {
	// start is called just before the load, and must not wait.
	start func()
	// began is called when a load begins, at an offset from the start of the measurement.
	began func(origin time.Time, offset time.Duration)
	// sink gets the measured requests, with times since the start of the measurement.
	// rawSink gets all requests, with times since the start of their load.
	sink, rawSink request.Sink
	// stop is called after the load, before the counters are read again.
	stop func() part
	// close is called last, even if the load never began.
	close func()
}

// part adds an observer's results to a record that has its totals and nodes. It may be nil.
type part func(rec *results.Record)

// observerList holds the open observers of a measurement.
type observerList []observer

func (l observerList) start() {
	for _, o := range l {
		if o.start != nil {
			o.start()
		}
	}
}

func (l observerList) began(origin time.Time, offset time.Duration) {
	for _, o := range l {
		if o.began != nil {
			o.began(origin, offset)
		}
	}
}

func (l observerList) sink() request.Sink {
	return sinks.Join(lists.Map(l, func(o observer) request.Sink { return o.sink })...)
}

func (l observerList) rawSink() request.Sink {
	return sinks.Join(lists.Map(l, func(o observer) request.Sink { return o.rawSink })...)
}

func (l observerList) stop() (parts []part) {
	for _, o := range l {
		if o.stop != nil {
			parts = append(parts, o.stop())
		}
	}
	return slices.DeleteFunc(parts, func(p part) bool { return p == nil })
}

func (l observerList) close() {
	for _, o := range slices.Backward(l) {
		if o.close != nil {
			o.close()
		}
	}
}
