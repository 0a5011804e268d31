package main

import (
	"fmt"
	"io"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/run"
)

// realtimeProgress prints throughput and latency at regular intervals in place of the progress
// line, also without a terminal, as memtier_benchmark does with --realtime-latencies.
type realtimeProgress struct {
	run.Progress
	w     io.Writer
	every time.Duration

	runs      int           // number of measurements that have begun
	measuring bool          // the last state was one of a measurement
	next      time.Duration // of the next report, from the start of the measurement
}

// Show prints the state of a measurement if a report is due.
func (p *realtimeProgress) Show(s engine.State) {
	began := !p.measuring
	if p.measuring = s.Phase == progress.Measuring; !p.measuring {
		p.Progress.Show(s)
		return
	}
	if began {
		p.End()
		p.runs++
		p.next = p.every
	}
	if s.Elapsed < p.next {
		return
	}
	p.next = s.Elapsed.Truncate(p.every) + p.every
	head := fmt.Sprintf("[RUN #%d %3.0f%% %3.0fs]", p.runs, 100*max(0, s.Share), s.Elapsed.Seconds())
	fmt.Fprintf(p.w, "%s throughput %.0f (avg: %.0f) ops/sec\n", head, s.OpsPerSec, float64(s.Requests)/s.Elapsed.Seconds())
	if s.P99US > 0 { // otherwise no interval with a reply has ended
		fmt.Fprintf(p.w, "%s latency p50 %.3f  p99 %.3f ms\n", head, s.P50US/1e3, s.P99US/1e3)
	}
}
