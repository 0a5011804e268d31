package ledger

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/scripts/trials.d/trial"
)

func TestMain(m *testing.M) {
	trial.BeGuard()
	os.Exit(m.Run())
}

// TestCounter gives a counter the replies to its increments. "?" is a missing reply.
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
		var k Counter
		got := ""
		for reply := range strings.FieldsSeq(replies) {
			var refusal error
			if reply == "?" {
				refusal = resp.ErrUnanswered
			}
			if err := k.Incremented(resp.Value{Text: reply}, refusal); err != nil && !errors.Is(err, resp.ErrUnanswered) {
				got, _, _ = strings.Cut(err.Error(), ":")
			}
		}
		if got != want {
			t.Errorf("%s: %q, want %q", replies, got, want)
		}
	}
}

// TestPlantedFaults changes a key on a real server without its writer's knowledge.
func TestPlantedFaults(t *testing.T) {
	command := trial.Server("redis7")
	if command == nil {
		t.Skip("redis-server not found; install it with scripts/peers")
	}
	ctx, cancel := context.WithTimeout(t.Context(), testkit.Timeout)
	defer cancel()
	s, err := trial.Serve(ctx, command, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for plant, want := range map[string]error{
		"GET k1":       nil,
		"DEL k1":       ErrLost,
		"DECR k1":      ErrLost,
		"INCRBY k1 2":  ErrDuplicated, // the stop may leave one write unanswered
		"SET k1 other": ErrForeign,
	} {
		s.Client.Ask("FLUSHALL")
		l, err := StartLoad(ctx, []string{s.Addr}, NewCounters("k", 3), 1000)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(l.Stop(), s.Tell(strings.Fields(plant)...)); err != nil {
			t.Fatal(err)
		}
		if err := l.Check(ctx); !errors.Is(err, want) {
			t.Errorf("%s: reading back found %v, want %v", plant, err, want)
		}
		if want == nil {
			continue
		}
		if err := l.work(ctx, l.keys, time.Now(), 0); !errors.Is(err, want) {
			t.Errorf("%s: the running load found %v, want %v", plant, err, want)
		}
	}
}
