package testkit

import (
	"context"
	"errors"
	"testing"
	"time"

	"slotbench/internal/base/await"
)

// Timeout is how long a test waits for something that must happen. Only failing
// tests wait that long, so it is generous enough for a starved machine.
const Timeout = 2 * time.Minute

// pollInterval is the pause between two checks. Sleeping leaves the CPUs to the
// servers that the test waits for.
const pollInterval = 5 * time.Millisecond

// Context returns a context that ends after Timeout. Unlike t.Context, it is still
// usable in the cleanup functions that are registered after the call.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	t.Cleanup(cancel)
	return ctx
}

// Eventually calls check until it returns nil. After Timeout, it fails the test
// with the last error, which should say what check has seen. check runs on the
// caller's goroutine, so it may call t.Fatal.
func Eventually(t testing.TB, check func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	if err := await.Until(ctx, pollInterval, func(context.Context) error { return check() }); err != nil {
		t.Fatalf("timed out after %v: %v", Timeout, err)
	}
}

// Until is Eventually for a condition. what completes "waiting until …".
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	waiting := errors.New("waiting until " + what)
	Eventually(t, func() error {
		if !holds() {
			return waiting
		}
		return nil
	})
}
