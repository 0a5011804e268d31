package nodes

import (
	"context"
	"time"
)

// Pause waits for the given time. If ctx ends before, Pause returns the reason.
func Pause(ctx context.Context, wait time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(wait):
		return nil
	}
}

// Until calls ask at an interval until it returns no error. If ctx ends
// before, Until returns the last useful error: errors that only report the end
// of ctx do not count.
func Until(ctx context.Context, every time.Duration, ask func(context.Context) error) error {
	end, limited := ctx.Deadline()
	var last error
	for {
		err := ask(ctx)
		if err == nil {
			return nil
		}
		if isOver := ctx.Err() != nil || limited && !time.Now().Before(end); last == nil || !isOver {
			last = err
		}
		if Pause(ctx, every) != nil {
			return last
		}
	}
}
