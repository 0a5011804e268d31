package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
)

// read reads the trace until it ends or ctx does. It runs in its own goroutine.
func (t *Trace) read(ctx context.Context) {
	d := &dealer{trace: t, quit: ctx.Done(), batches: make([]*batch, len(t.streams))}
	d.random.Seed(t.options.Seed, uint64(0x7265706C6179)) // the constant gives a random sequence that nothing else uses
	if t.options.Fill || t.removal {
		d.seen = make([]uint64, seenKeys)
	}
	var err error
	for _, name := range t.options.Files {
		if err = t.options.eachTrace(ctx, name, d.readTrace); err != nil {
			break
		}
	}
	stopped := errors.Is(err, errStopped)
	if !stopped && d.emit(math.MaxInt64) == nil {
		_ = d.flush() // fails only if the replay is stopped
	}
	if !stopped && !errors.Is(err, errEnough) {
		t.mu.Lock()
		t.err = err
		t.mu.Unlock()
	}
	t.ended.Store(true)
	t.becomeReady()
}

// readTrace reads one trace. It returns errEnough at Options.Limit.
func (d *dealer) readTrace(in *input) error {
	d.trace.mu.Lock()
	d.trace.counts.Format = in.format
	d.trace.mu.Unlock()
	d.tick = in.tickNanos()
	var e entry
	for {
		select {
		case <-d.quit:
			return errStopped
		default:
		}
		err := in.next(&e)
		var bad fault
		var skipped skip
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.As(err, &bad):
			if err := d.trace.countBad(in, bad); err != nil {
				return err
			}
			continue
		case errors.As(err, &skipped):
			d.trace.countSkipped(string(skipped))
			if limit := d.trace.options.Limit; d.trace.countRead(0, false) >= limit && limit > 0 {
				return errEnough
			}
			continue
		case err != nil:
			return fmt.Errorf("%s, after %s: %w", in.name, in.where(), err)
		}
		for range e.repeat {
			read, limit := d.trace.countRead(e.nanos-d.first, d.begun), d.trace.options.Limit
			if err := d.take(&e); err != nil {
				return err
			}
			if limit > 0 && read >= limit {
				return errEnough
			}
		}
	}
}

// countBad counts a line that cannot be read. It returns an error once there are
// too many.
func (t *Trace) countBad(in *input, f fault) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts.Bad++
	text := fmt.Sprintf("%s, %s: %s", in.name, in.where(), f.reason)
	if len(t.counts.Faults) < MaxFaultsNamed {
		t.counts.Faults = append(t.counts.Faults, text)
	}
	if limit := t.options.MaxBad; limit >= 0 && t.counts.Bad > limit {
		return fmt.Errorf("more than %d bad lines; the last: %s", limit, text)
	}
	return nil
}

func (t *Trace) countSkipped(kind string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts.Skipped[kind]++
}

// countRead counts an operation that happened the given number of nanoseconds
// after the first one.
func (t *Trace) countRead(after int64, begun bool) (read int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts.Read++
	if begun {
		t.counts.SpanNanos = max(t.counts.SpanNanos, after)
	}
	return t.counts.Read
}
