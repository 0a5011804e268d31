package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/suite"
	"slotbench/internal/redis/peer"
	"slotbench/scripts/trial"
)

// harmTestLimit is the timeout for the whole test.
const harmTestLimit = 7 * time.Minute

// TestNothingIsLost runs one round of the trial that scripts/harm repeats for
// half an hour. With this seed, analyze balance starts while loadgen run is
// migrating, and that migration covers only about a hundred slots.
func TestNothingIsLost(t *testing.T) {
	suite.Long(t)
	t.Parallel()
	peer.CLI(t)
	var out strings.Builder
	o := harmOptions{servers: "redis7", rounds: 1, first: 1, seed: 4882, only: "run,balance", dir: t.TempDir(), out: &out}
	if err := trial.Build(t.Context(), o.dir, "slotbench/cmd/loadgen", "slotbench/cmd/analyze"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), harmTestLimit)
	defer cancel()
	if err := o.run(ctx); err != nil {
		t.Errorf("the round failed: %v\n%s", err, out.String())
	}
}

func TestCommandsInReport(t *testing.T) {
	for text, want := range map[string]string{
		"Moved 5 slots.": "",
		"the slot is open; if nobody moves it, close it: redis-cli --cluster fix 127.0.0.1:7000":                                           "redis-cli --cluster fix 127.0.0.1:7000",
		"- to close it: redis-cli -h\n  redis-cli -h 127.0.0.1 CLUSTER\nloadgen: to restore it:\n/opt/loadgen repair runs/one/owed.json\n": "/opt/loadgen repair runs/one/owed.json",
		"To close it:\n  redis-cli -h 127.0.0.1 -p 7000 CLUSTER SETSLOT 5 STABLE":                                                          "redis-cli -h 127.0.0.1 -p 7000 CLUSTER SETSLOT 5 STABLE",
	} {
		got := recommendedCommand(text)
		if want == "" && got != nil || want != "" && !strings.Contains(strings.Join(got, " "), want) {
			t.Errorf("recommendedCommand(%q) = %q, want %q", text, got, want)
		}
	}
}

// TestSeedRepeats checks that the same seed chooses the same actions.
func TestSeedRepeats(t *testing.T) {
	choice, err := chooseActions("")
	if err != nil {
		t.Fatal(err)
	}
	titles := map[string]bool{}
	for n := range 100 {
		title := newRound(harmOptions{seed: 7}, n, "redis7", choice).title()
		if again := newRound(harmOptions{seed: 7}, n, "redis7", choice).title(); title != again {
			t.Errorf("round %d: the same seed chose %q and then %q", n, title, again)
		}
		titles[title] = true
	}
	if len(titles) < 30 {
		t.Errorf("got %d distinct action pairs in 100 rounds, want at least 30", len(titles))
	}
}
