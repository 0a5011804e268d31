package testkit

import (
	"runtime"
	"testing"
)

// LinuxReason begins what a test says when Linux skips it. Such a test lacks no program.
const LinuxReason = "only on Linux"

// Linux skips the test on other systems, for the given reason.
func Linux(t testing.TB, why string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip(LinuxReason + ": " + why)
	}
}
