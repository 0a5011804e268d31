package pairs

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/scripts/trials.d/trial"
	"slotbench/server/node"
)

// serveArg makes the test program a server, which then asserts the lock order.
const serveArg = "be-a-server"

func TestMain(m *testing.M) {
	trial.BeGuard()
	if len(os.Args) > 1 && os.Args[1] == serveArg {
		os.Exit(node.Main(context.Background(), os.Args[2:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// TestPairs is the short form of the trial.
func TestPairs(t *testing.T) {
	testkit.Long(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	o := options{server: []string{self, serveArg}, seed: 1, round: 400 * time.Millisecond, stall: testkit.Timeout, rate: 4000}
	for _, test := range []struct{ features, loops string }{
		{"scripts,transactions", "1"},
		{"scripts,sort,pauses", "8"},
		{"scripts,slot-moves", "8"},
		{"blocking,kills", "8"},
		{"expiry,replicas", "1"},
		{"types,replicas", "8"},
	} {
		t.Run(test.features, func(t *testing.T) {
			t.Parallel()
			draws, err := allDraws(test.features, test.loops)
			if err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			if err := try(t.Context(), o, draws, &out); err != nil {
				t.Errorf("%v:\n%s", err, &out)
			}
		})
	}
}
