package replay

import (
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/load/request"
)

// EachWritten reads the trace's files, and calls visit with each key that a replay
// would change, until visit returns false. A key may come more than once, and is
// valid only during the call. EachWritten fails for a trace that can be read only
// once.
func (t *Trace) EachWritten(ctx context.Context, visit func(key []byte) bool) error {
	for _, name := range t.options.Files {
		if !Rereadable(name) {
			return fmt.Errorf("the trace %s cannot be read twice", name)
		}
	}
	return t.Removal().each(ctx, false, func(r *request.Request, _ request.Sender) bool { return visit(r.Key()) })
}

// RecordedPerSec returns the rate of a replay at the recorded speed, without the requests that
// have no latency. It reads the files, which must have a Survey.
func (t *Trace) RecordedPerSec(ctx context.Context, cluster bool) (float64, error) {
	requests := 0.0
	err := New(t.options).each(ctx, cluster, func(_ *request.Request, sender request.Sender) bool {
		if sender.Use == request.Prompt {
			requests++
		}
		return true
	})
	s := t.options.Survey
	if err == nil && (requests == 0 || s.LastNanos == s.FirstNanos) {
		err = errors.New("the log is too short to have a rate")
	}
	return requests * 1e9 / float64(s.LastNanos-s.FirstNanos), err
}

// each starts the trace, and calls visit with each request until it returns false.
func (t *Trace) each(ctx context.Context, cluster bool, visit func(*request.Request, request.Sender) bool) error {
	defer t.Stop()
	if err := t.Start(ctx, 1, cluster); err != nil {
		return err
	}
	var r request.Request
	for s := t.streams[0]; s.Next(&r); {
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case len(r.Frame) == 0:
			time.Sleep(time.Duration(pollNanos))
		case !visit(&r, s.sender):
			return nil
		}
	}
	_, err := t.Counts()
	return err
}
