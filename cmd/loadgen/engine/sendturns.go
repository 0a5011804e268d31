package engine

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/load/request"
	"slotbench/results"
	"slotbench/workloads"
)

// idleUse adds up the CPU time that the servers of a system use while the other
// systems have their turns.
type idleUse struct {
	cpu, wall time.Duration
	measured  time.Time     // time of the last measurement; zero if there was none since the last turn
	before    time.Duration // the servers' CPU time at that measurement
}

// Once every idleEvery turns, the run measures how much CPU time the servers
// use while waiting for their next turn.
const idleEvery = 8

// sendTurns sends the measured load in turns with other systems. The times in
// the record count only this system's own turns. They leave out the cold
// beginning of each turn, when requests take longer than usual.
func (e *engine) sendTurns(ctx context.Context, sink request.Sink) (request.Tally, error) {
	var total request.Tally
	var idle idleUse
	seat, set := e.Seat, e.newSet()
	length := int64(seat.length)
	window := &turnWindow{sink: sink, length: length, workers: make([]turnCount, e.driver.Workers())}
	seat.ready(serverProcesses(e.before), e.startWatch)
	for n := -warmupTurns; seat.left > 0; n++ {
		if err := seat.take(ctx); err != nil {
			if ctx.Err() != nil {
				err = nil // an interrupted run returns the results so far
			}
			return total, err
		}
		if !idle.measured.IsZero() {
			idle.cpu += e.serversCPU(ctx) - idle.before
			idle.wall += time.Since(idle.measured)
			idle.measured = time.Time{}
		}
		if n == 0 {
			window.cold = seat.cold.nanos()
		}
		window.counts = n >= 0
		window.shift = max(0, int64(n))*(length-window.cold) - window.cold
		load := e.turnLoad(set, n+warmupTurns)
		load.Nanos = length
		if window.counts && seat.noise != nil {
			seat.moments.watch, seat.moments.nanos = seat.noise, length-window.cold
			load.Began = func(origin time.Time) { seat.moments.begin(origin.Sub(seat.began) + time.Duration(window.cold)) }
		}
		tally, err := e.send(ctx, load, window)
		seen := window.positions()
		if n < 0 && n >= -warmupTurns/2 { // in the first turns the whole system is still cold, so they show nothing about later turns
			seat.cold.sides[seat.side].merge(seen)
		}
		if (n+warmupTurns)%idleEvery == idleEvery-1 {
			idle.before, idle.measured = e.serversCPU(ctx), time.Now()
		}
		seat.pass()
		if err != nil {
			return total, err
		}
		if n >= 0 || tally.Aborted != "" {
			tally.End, tally.DrainEnd = length, max(length, tally.DrainEnd)
			total = joinTallies(total, tally, window.shift)
		}
		if tally.Aborted != "" || ctx.Err() != nil {
			return total, nil
		}
		e.noteTurns(n+1, window, idle)
	}
	if noise := seat.watched(ctx); noise != nil && e.rec.Turns != nil {
		if share, ok := noise.Share(); ok {
			disturbed := 1 - share
			e.rec.Turns.DisturbedShare = &disturbed
		}
		e.rec.Environment.OthersShare, e.rec.Environment.LateShare = noise.Others(), noise.Late()
	}
	return total, nil
}

// turnLoad returns the load of one turn. Its requests continue those of the
// previous turn. In an open loop, requests are due at the same times for all
// systems.
func (e *engine) turnLoad(set, number int) request.Load {
	if e.Closed() {
		return e.loadOf(recipe{Set: set, Streams: e.Connections}, e.Connections, e.Pipeline)
	}
	phase := workloads.Phase{Kind: workloads.PhaseSteady, For: e.Seat.length.String(), Rate: fmt.Sprintf("%f", e.rate)}
	return e.loadOf(recipe{Set: set, Streams: OpenStreams, Arrival: e.Arrival, Phase: &phase, Number: number}, e.Connections, e.Pipeline)
}

// serversCPU returns how much CPU time all servers have used since they
// started.
func (e *engine) serversCPU(ctx context.Context) (sum time.Duration) {
	asking, cancel := context.WithTimeout(ctx, statsTimeout)
	defer cancel()
	stats, err := e.Cluster.Stats(asking)
	if err != nil {
		return 0 // an error will be reported at the end of the measurement
	}
	for _, node := range stats {
		sum += max(0, node.CPU)
	}
	return sum
}

// noteTurns updates the description of the turns in the record. count is the
// number of measured turns so far.
func (e *engine) noteTurns(count int, window *turnWindow, idle idleUse) {
	if count <= 0 {
		return
	}
	ended, counted := int64(0), int64(0)
	for i := range window.workers {
		ended, counted = ended+window.workers[i].ended, counted+window.workers[i].counted
	}
	turns := &results.Turns{Millis: float64(window.length) / 1e6, Count: count, ColdMillis: float64(window.cold) / 1e6}
	if ended > 0 {
		turns.CountedShare = float64(counted) / float64(ended)
	}
	if idle.wall > 0 {
		turns.AwayCPUs = max(0, float64(idle.cpu)/float64(idle.wall))
	}
	e.rec.Turns = turns
	e.rec.Config.WarmupSeconds = warmupTurns * float64(window.length) / 1e9
	e.rec.Config.DurationSeconds = float64(count) * float64(window.length-window.cold) / 1e9
}

// fillTurns corrects the results of a measurement in turns. Rates are based on
// the measured part of each turn, excluding the wait for its last answers. The
// servers' CPU time is scaled to the share of requests that were measured.
func (e *engine) fillTurns(m *measurement) {
	rec := e.rec
	if rec.Turns == nil {
		return
	}
	if disturbed := rec.Turns.DisturbedShare; disturbed != nil && m.result.Undisturbed != nil {
		rec.Undisturbed = m.result.Undisturbed
		rec.Undisturbed.Share = 1 - *disturbed
	}
	factor := rec.Totals.Seconds / rec.Config.DurationSeconds
	rec.Totals.Seconds = rec.Config.DurationSeconds
	rec.Totals.OpsPerSec *= factor
	for i := range rec.Operations {
		rec.Operations[i].OpsPerSec *= factor
	}
	for i := range rec.Nodes {
		if seconds := rec.Nodes[i].CPUSeconds; seconds != nil {
			*seconds *= rec.Turns.CountedShare
		}
	}
}

// turnWindow is a sink that forwards requests to another sink. It leaves out
// successful requests that were due in the cold beginning of a turn. It shifts
// all timestamps as if the measured parts of the turns followed each other
// without a gap.
type turnWindow struct {
	sink                request.Sink
	length, cold, shift int64
	counts              bool // false in the first turns, which only warm the system up; their requests are not passed on
	workers             []turnCount
}

// turnCount holds what one worker has counted in all turns: the requests that
// ended, and those that were passed on.
type turnCount struct {
	ended, counted int64
	positions      positions
	_              [64]byte // keeps the workers' counters on separate cache lines
}

// Record passes a request on, unless it succeeded and was due in the cold
// beginning.
//
// In a closed loop, a client sends each request when it receives the previous
// answer. So the number of requests that are passed on also equals the number
// of answers after the cold beginning.
func (w *turnWindow) Record(worker int, r *request.Request) {
	count := &w.workers[worker]
	count.ended++
	if !w.counts {
		count.positions.add(w.length, r)
		return
	}
	if r.Status.Succeeded() && r.Due < w.cold {
		return
	}
	count.counted++
	(&shifted{w.sink, w.shift}).Record(worker, r)
}

// RecordBatch passes on the requests of a batch by the same rule as Record.
func (w *turnWindow) RecordBatch(worker int, b *request.Batch) {
	count := &w.workers[worker]
	count.ended += int64(len(b.Items))
	switch {
	case !w.counts:
		if b.Due >= 0 && b.Due < w.length {
			piece := &count.positions[b.Due*pieces/w.length]
			piece.nanos += float64(b.Done-b.Due) * float64(len(b.Items))
			piece.requests += float64(len(b.Items))
		}
	case b.Due >= w.cold:
		count.counted += int64(len(b.Items))
		times := [...]*int64{&b.Due, &b.Ready, &b.Written, &b.FirstByte, &b.Done}
		for _, at := range times {
			*at += w.shift
		}
		request.RecordBatch(w.sink, worker, b)
		for _, at := range times {
			*at -= w.shift
		}
	}
}

// positions returns the response times that all workers have measured since the
// last call, grouped by position within the turn.
func (w *turnWindow) positions() *positions {
	var sum positions
	for i := range w.workers {
		sum.merge(&w.workers[i].positions)
		w.workers[i].positions = positions{}
	}
	return &sum
}
