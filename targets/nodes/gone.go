package nodes

import (
	"context"
	"fmt"
	"time"
)

// gonePoll is the time between two attempts to reach a target that does not
// answer.
const gonePoll = 50 * time.Millisecond

// GoneWatch detects that no node of a target can be reached any more. Make it
// with a capacity of 1.
type GoneWatch chan struct{}

// Suspect reports that a request could not reach a node. It never waits.
func (w GoneWatch) Suspect() {
	select {
	case w <- struct{}{}:
	default:
	}
}

// Await waits until no node could be reached for the time limit, and returns the
// reason. It returns nil when ctx ends. reach tries to connect to any node.
// Await calls it only after Suspect.
func (w GoneWatch) Await(ctx context.Context, limit time.Duration, reach func(context.Context) error) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-w:
		}
		lost := time.Now()
		for err := reach(ctx); err != nil; err = reach(ctx) {
			if time.Since(lost) >= limit {
				return fmt.Errorf("no node answers: %w", err)
			}
			if Pause(ctx, gonePoll) != nil {
				return nil
			}
		}
	}
}
