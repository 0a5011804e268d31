//go:build !linux

package testkit

import (
	"os"
	"testing"
)

// Terminal skips the test.
func Terminal(t testing.TB, _, _ uint16) (screen, terminal *os.File) {
	t.Helper()
	Linux(t, "the test kit opens its pseudo-terminals")
	return nil, nil
}
