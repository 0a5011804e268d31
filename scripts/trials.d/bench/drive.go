//go:build linux

package bench

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/load/request"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
	"slotbench/targets/wire"
)

// latencySink counts the replies and records their latency.
type latencySink struct {
	latency *hdrhistogram.Histogram // nanoseconds: the response time in an open loop, otherwise the service time
	open    bool
	failed  int64
	missed  int64
	err     string
}

func (s *latencySink) Record(_ int, r *request.Request) {
	if r.Status != request.OK && r.Status != request.Miss {
		s.failed++
		s.err = r.Status.String() + " " + r.Err
		return
	}
	if r.Status == request.Miss {
		s.missed++
	}
	nanos := r.ServiceNanos()
	if s.open {
		nanos = r.ResponseNanos()
	}
	_ = s.latency.RecordValue(min(max(nanos, 1), maxNanos))
}

const maxNanos = int64(time.Minute)

// figure holds the results of one load on one server.
type figure struct {
	perSecond    float64
	perCPUSecond float64 // operations per second of the server's CPU time
	p50, p99     float64 // microseconds
	p999         float64
	missShare    float64 // share of the replies that were null
}

// drive sends a load to a server for a number of seconds, from one thread on
// the client's core. It sends at the given rate, or as fast as possible if rate
// is 0.
func drive(ctx context.Context, o benchOptions, s *trial.Instance, l benchLoad, rate, seconds float64) (figure, error) {
	d, err := wire.New(targets.Access{Addrs: []string{s.Addr}}, nil, wire.Options{CPUs: []int{o.clientCPU}, Spin: rate > 0})
	if err != nil {
		return figure{}, err
	}
	defer d.Close()
	out := &latencySink{latency: hdrhistogram.New(1, maxNanos, 3), open: rate > 0}
	before, _, err := s.Usage()
	if err != nil {
		return figure{}, err
	}
	tally, err := d.Run(ctx, request.Load{Streams: benchStreams(l, rate), Connections: l.connections, Pipeline: l.pipeline,
		Nanos: int64(seconds * 1e9), DrainNanos: int64(10 * time.Second), Sink: out})
	if err != nil {
		return figure{}, err
	}
	after, _, err := s.Usage()
	if err != nil {
		return figure{}, err
	}
	if out.failed > 0 || tally.Aborted != "" || ctx.Err() != nil {
		return figure{}, fmt.Errorf("%s: %d requests failed (%s) %s", l, out.failed, out.err, tally.Aborted)
	}
	if after == before {
		after = math.NaN() // the server has used less than a tick of its CPU clock
	}
	n := float64(out.latency.TotalCount())
	micros := func(quantile float64) float64 { return float64(out.latency.ValueAtQuantile(quantile)) / 1e3 }
	return figure{n / (float64(tally.End-tally.Origin) / 1e9), n / (after - before), micros(50), micros(99), micros(99.9), float64(out.missed) / n}, nil
}
