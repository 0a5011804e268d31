package testkit

import (
	"os"
	"testing"
)

// RealTimeVariable is the environment variable that makes RealTime return true.
const RealTimeVariable = "SLOTBENCH_REAL_TIME"

// RealTime reports whether a test may assert what holds only on a machine that does not
// stall: that a rate was kept, or that something happened within a run of fixed length.
// It is true only in the trial timing, which runs these tests one at a time. Everything
// else that the test checks must stand outside the condition.
//
// The trial finds the call in the source, so it must stand in the Test function itself.
func RealTime(*testing.T) bool { return os.Getenv(RealTimeVariable) != "" }
