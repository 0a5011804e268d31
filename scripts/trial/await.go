package trial

import (
	"context"
	"fmt"
	"time"

	"slotbench/targets/nodes"
)

// pollInterval is how long Await pauses between checks.
const pollInterval = 20 * time.Millisecond

// Await calls check repeatedly until it returns nil. If limit elapses or ctx
// ends first, Await returns the last error from check.
func Await(ctx context.Context, limit time.Duration, check func() error) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := nodes.Until(limited, pollInterval, func(context.Context) error { return check() })
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	return fmt.Errorf("after %v: %w", limit, err)
}
