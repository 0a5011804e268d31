package pairs

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/suite"
	"slotbench/internal/redis/resp"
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
	suite.Long(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	o := options{server: []string{self, serveArg}, seed: 1, round: 400 * time.Millisecond, stall: suite.Timeout, rate: 4000}
	for _, test := range []struct{ features, loops string }{
		{"scripts,transactions", "1"},
		{"scripts,sort,pauses", "8"},
		{"scripts,slot-moves", "8"},
		{"blocking,kills", "8"},
		{"expiry,replicas", "1"},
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

// TestCounter gives a counter the replies to its increments. "?" is a refusal.
func TestCounter(t *testing.T) {
	for replies, want := range map[string]string{
		"1 2 3":   "",
		"1 ? 2":   "",
		"1 ? 3":   "",
		"1 2 2":   "lost writes",
		"1 ? 3 3": "lost writes",
		"1 3":     "duplicated writes",
		"1 ? 2 4": "duplicated writes",
	} {
		var k counter
		got := ""
		for reply := range strings.FieldsSeq(replies) {
			var refusal error
			if reply == "?" {
				refusal = errRefused
			}
			if err := k.incremented(resp.Value{Text: reply}, refusal); err != nil && !errors.Is(err, errRefused) {
				got, _, _ = strings.Cut(err.Error(), ":")
			}
		}
		if got != want {
			t.Errorf("%s: %q, want %q", replies, got, want)
		}
	}
}
