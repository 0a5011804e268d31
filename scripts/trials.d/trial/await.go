package trial

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/base/await"
)

// pollInterval is how long Await pauses between checks.
const pollInterval = 20 * time.Millisecond

// Await calls check repeatedly until it returns nil. If limit elapses or ctx
// ends first, Await returns the last error from check.
func Await(ctx context.Context, limit time.Duration, check func() error) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := await.Until(limited, pollInterval, func(context.Context) error { return check() })
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	return fmt.Errorf("after %v: %w", limit, err)
}

// Interruptible returns the result of run. If ctx ends first, it returns false at
// once, without waiting for run. It is for computations that take minutes, and
// lose nothing if the program ends meanwhile.
func Interruptible[T any](ctx context.Context, run func() T) (result T, ended bool) {
	results := make(chan T, 1)
	go func() { results <- run() }()
	select {
	case result = <-results:
		return result, true
	case <-ctx.Done():
		return result, false
	}
}
