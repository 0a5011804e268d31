package engine

import (
	"cmp"
	"context"
	"io"
	"sync"
	"time"

	"slotbench/internal/base/background"
	"slotbench/internal/base/notice"
	"slotbench/results"
)

var intervalsUnwritten = notice.DefineProminent("intervals_unwritten")

// flushEvery is the time between two writes to the file of intervals. A run that is killed
// loses twice as much, and the interval that it was in.
const flushEvery = time.Second

// intervalFile writes the intervals of a measurement while it lasts.
type intervalFile struct {
	mu   sync.Mutex
	log  *results.IntervalLog
	file io.Closer
	stop func()
}

// observeIntervals writes the file of intervals, if the plan has one. No failure ends the load.
func observeIntervals(_ context.Context, e *engine, m *measurement) (observer, error) {
	if e.Hooks.CreateIntervals == nil {
		return observer{}, nil
	}
	file, err := e.Hooks.CreateIntervals()
	if err != nil {
		e.rec.Notify(unwritten(err))
		return observer{}, nil
	}
	known := *e.rec
	known.Measured = time.Now()
	known.Totals.AtSaturation = e.shape.saturates()
	f := &intervalFile{log: m.recorder.LogIntervals(file, &known), file: file}
	m.hooks.Intervals = f.log
	told := false
	flush := func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		if err := f.log.Flush(); err != nil && !told {
			told = true
			e.Hooks.Tell(unwritten(err).Text + "; the load goes on")
		}
		return true
	}
	flush()
	f.stop = background.Repeat(flushEvery, flush)
	m.intervals = f
	return observer{close: func() { e.note(f.finish(max(m.Tally.End, m.Tally.DrainEnd))) }}, nil
}

func unwritten(err error) notice.Notice {
	return intervalsUnwritten.Newf("%s is incomplete: %v", results.IntervalsFile, err)
}

func (f *intervalFile) addMemory(p results.MemoryPoint) {
	if f != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.log.AddMemory(p)
	}
}

// finish writes the last intervals of a load that ended at a time on its clock.
func (f *intervalFile) finish(end int64) notice.List {
	f.stop()
	if err := cmp.Or(f.log.Finish(end), f.file.Close()); err != nil {
		return notice.List{unwritten(err)}
	}
	return nil
}
