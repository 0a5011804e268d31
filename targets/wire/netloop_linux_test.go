package wire

import (
	"testing"

	"slotbench/internal/testkit"
)

// portableByDefault makes the function drive return drivers that use netLoop.
var portableByDefault bool

// TestPortableEngine repeats the driver's tests with netLoop. It leaves out the
// tests in which connections end between phases, because netLoop may detect
// that too late.
func TestPortableEngine(t *testing.T) {
	testkit.LongButRaced(t)
	portableByDefault = true
	defer func() { portableByDefault = false }()
	for _, test := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"ClosedLoop", TestClosedLoopOverSockets},
		{"OpenLoopIsTheSame", TestOpenLoopIsTheSameForAnyNumberOfThreads},
		{"Redirects", TestRedirectsOverSockets},
		{"Misbehaving", TestServersThatMisbehave},
		{"TargetDies", TestATargetThatDiesEndsThePhase},
		{"NobodyListens", TestNobodyListens},
		{"ContextEnds", TestContextEndsAPhase},
		{"LargeValues", TestLargeValuesBothWays},
		{"MixedSizes", TestRepliesOfMixedSizesStayWhole},
		{"Auth", TestAuthOverSockets},
		{"HostNames", TestHostNamesAreResolved},
	} {
		t.Run(test.name, test.run)
	}
}
