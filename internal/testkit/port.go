package testkit

import (
	"testing"

	"slotbench/internal/base/ports"
)

// Port returns a free port of 127.0.0.1, whose port for the cluster bus is free as
// well. Until the test ends, no other test and no launched server gets either.
func Port(t testing.TB) int {
	t.Helper()
	reserved, err := ports.Reserve("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(reserved.Release)
	return reserved.Port
}
