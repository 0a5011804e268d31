package trial

import (
	"context"
	"fmt"
	"time"

	"slotbench/targets/nodes"
)

// pollInterval is the pause between two checks of Await.
const pollInterval = 20 * time.Millisecond

// Await calls check repeatedly until it returns nil. After the limit, or when
// ctx ends, Await returns the last error of check.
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
