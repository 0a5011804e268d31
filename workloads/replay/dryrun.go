package replay

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/load/request"
)

// EachWritten calls visit with each key that a replay of the trace's files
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
		default:
			r.Due = s.batch.records[s.at-1].due
			if !visit(&r, s.sender) {
				return nil
			}
		}
	}
	_, err := t.Counts()
	return err
}
