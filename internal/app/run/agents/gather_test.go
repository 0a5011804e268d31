package agents

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/testkit"
)

// TestRunWaitsForNATS checks that a run outlasts a server whose image is still being pulled.
func TestRunWaitsForNATS(t *testing.T) {
	o := Options{Count: 1}
	o.Join = fmt.Sprint("nats://127.0.0.1:", testkit.Port(t))
	synctest.Test(t, func(t *testing.T) {
		interrupted := errors.New("interrupted")
		ctx, cancel := context.WithTimeoutCause(t.Context(), 30*time.Second, interrupted)
		defer cancel()
		if _, err := o.Gather(ctx, false, "", func(string, ...any) {}); !errors.Is(err, interrupted) {
			t.Errorf("the run has given up: %v", err)
		}
	})
}
