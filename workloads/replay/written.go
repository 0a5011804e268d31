package replay

import (
	"context"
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
	removal := t.Removal()
	defer removal.Stop()
	if err := removal.Start(ctx, 1, false); err != nil {
		return err
	}
	var r request.Request
	for keys := removal.streams[0]; keys.Next(&r); {
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case len(r.Frame) == 0:
			time.Sleep(time.Duration(pollNanos))
		case !visit(r.Key()):
			return nil
		}
	}
	_, err := removal.Counts()
	return err
}
