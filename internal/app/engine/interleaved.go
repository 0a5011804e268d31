package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"

	"slotbench/internal/app/engine/interleave"
	"slotbench/internal/load/request"
	"slotbench/workloads"
)

// sendSlices sends the measured load in interleaved slices with other systems. The times in
// the record count only this system's own slices. They leave out the cold
// beginning of each slice, when requests take longer than usual.
func (e *engine) sendSlices(ctx context.Context, m *measurement, sink request.Sink) (total request.Tally, err error) {
	system := interleave.System{
		Cluster: e.Cluster, Servers: e.serverProcesses(e.target.Before), Closed: e.Closed(), Sink: sink, Workers: e.driver.Workers(),
		Unwatched: e.WatchNoise == nil,
	}
	set := e.newSet()
	side := e.Participant.Ready(system, e.startWatch)
	// Only the beginning of a slice meets an idle target, and the record leaves that out.
	warmup := sinks.NewCounter(e.driver.Workers())
	defer func() {
		e.lighter.Fastest = time.Duration(warmup.Flow().State().FastestNanos)
		if m.slices = side.Summary(); m.slices != nil {
			e.rec.Turns = &m.slices.Slices
			e.rec.DroppedStallMillis = float64(m.slices.Missed) / 1e6
			e.rec.Config.WarmupSeconds = m.slices.Warmup.Seconds()
			e.rec.Config.DurationSeconds = m.slices.Elapsed.Seconds()
		}
	}()
	for side.HasSlices() {
		slice, err := side.Take(ctx)
		if err != nil {
			if ctx.Err() != nil || errors.Is(err, interleave.ErrTooShort) {
				err = nil // the run returns the results so far
			}
			return total, err
		}
		load := e.sliceLoad(set, slice.Number, slice.Length)
		side.Begin(slice, &load)
		sliceSink := slice.Sink
		if e.Closed() && !slice.Measured {
			sliceSink = sinks.Join(warmup, sliceSink)
		}
		tally, err := e.sendPart(ctx, m, load, sliceSink)
		slice.End(tally.DrainEnd)
		if err != nil {
			return total, err
		}
		if slice.Measured || tally.Aborted != "" {
			tally.End = int64(slice.Length)
			tally.DrainEnd = max(tally.End, tally.DrainEnd)
			total = joinTallies(total, tally, slice.Shift)
		}
		if tally.Aborted != "" || ctx.Err() != nil {
			return total, nil
		}
		side.Pass(ctx, slice)
	}
	if noise := side.Finish(ctx); noise != nil {
		noteNoise(&e.rec.Environment, noise, e.whyNoJitterProbes())
		e.noteWaits(&e.rec.Environment, noise, total)
	}
	return total, nil
}

// sliceLoad returns the load of one slice. Its requests continue those of the
// previous slice. In an open loop, requests are due at the same times for all
// systems.
func (e *engine) sliceLoad(set, number int, length time.Duration) request.Load {
	parts := streamspec.Spec{Set: set, Streams: e.Connections}
	if !e.Closed() {
		phase := workloads.Phase{Kind: workloads.PhaseSteady, For: length.String(), Rate: fmt.Sprintf("%f", e.rate)}
		parts = streamspec.Spec{Set: set, Streams: e.Streams(), Arrival: e.Arrival, Phase: &phase, Number: number}
	}
	load := e.loadOf(parts, e.Connections, e.Pipeline)
	load.Nanos = int64(length)
	if !e.Closed() && e.Arrival == workloads.Constant {
		interleave.Offset(load.Streams, number, e.rate)
	}
	return load
}
