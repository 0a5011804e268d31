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
func (g *generated) sendSlices(ctx context.Context, m *measurement, sink request.Sink) (total request.Tally, err error) {
	system := interleave.System{
		Cluster: g.Cluster, Servers: g.serverProcesses(g.target.Before), Closed: g.shape.closed, Sink: sink, Workers: g.driver.Workers(),
		Unwatched: g.Hooks.WatchNoise == nil,
	}
	set := g.newSet()
	side := g.Participant.Ready(system, g.startWatch)
	// Only the beginning of a slice meets an idle target, and the record leaves that out.
	warmup := sinks.NewCounter(g.driver.Workers())
	defer func() {
		g.lighter.Fastest = time.Duration(warmup.Flow().State().FastestNanos)
		if m.slices = side.Summary(); m.slices != nil {
			g.rec.Turns = &m.slices.Slices
			g.rec.DroppedStallMillis = float64(m.slices.Missed) / 1e6
			g.rec.Config.WarmupSeconds = m.slices.Warmup.Seconds()
			g.rec.Config.DurationSeconds = m.slices.Elapsed.Seconds()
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
		load := g.sliceLoad(set, slice.Number, slice.Length)
		side.Begin(slice, &load)
		sliceSink := slice.Sink
		if g.shape.closed && !slice.Measured {
			sliceSink = sinks.Join(warmup, sliceSink)
		}
		tally, err := g.sendPart(ctx, m, load, 0, sliceSink)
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
		noteNoise(&g.rec.Environment, noise, g.whyNoJitterProbes())
		g.noteWaits(&g.rec.Environment, noise, total)
	}
	return total, nil
}

// sliceLoad returns the load of one slice. Its requests continue those of the
// previous slice. In an open loop, requests are due at the same times for all
// systems.
func (g *generated) sliceLoad(set, number int, length time.Duration) request.Load {
	parts := streamspec.Spec{Set: set, Streams: g.shape.connections}
	if !g.shape.closed {
		phase := workloads.Phase{Kind: workloads.PhaseSteady, For: length.String(), Rate: fmt.Sprintf("%f", g.shape.rate)}
		parts = streamspec.Spec{Set: set, Streams: g.shape.streams(), Arrival: g.Arrival, Phase: &phase, Number: number}
	}
	load := g.loadOf(parts, g.shape.connections, g.Pipeline)
	load.Nanos = int64(length)
	if !g.shape.closed && g.Arrival == workloads.Constant {
		interleave.Offset(load.Streams, number, g.shape.rate)
	}
	return load
}
