package harm

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/scripts/trials.d/trial"
)

func TestMain(m *testing.M) {
	trial.BeGuard()
	os.Exit(m.Run())
}

// harmTestLimit is the timeout for the whole test.
const harmTestLimit = 7 * time.Minute

// TestNothingIsLost runs one round of the trial that scripts/trials harm repeats for
// half an hour. With this seed, analyze balance starts while loadgen run is
// migrating, and that migration covers only about a hundred slots.
func TestNothingIsLost(t *testing.T) {
	testkit.Long(t)
	peer.CLI(t)
	t.Setenv(trial.ProgramsVariable, t.TempDir())
	var out strings.Builder
	o := options{servers: "redis7", rounds: 1, firstRound: 1, seed: 13281, only: "run,balance", out: &out}
	if err := trial.Build(t.Context(), trial.Program(""), "slotbench/cmd/loadgen", "slotbench/cmd/analyze"); err != nil {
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

// TestEveryFaultIsDrawn checks that the same seed chooses the same situations,
// and that all actions and conditions are among them.
func TestEveryFaultIsDrawn(t *testing.T) {
	testkit.Long(t)
	all := everything()
	missing := all.names()
	const rounds = 2000
	for n := 0; n < rounds && len(missing) > 0; n++ {
		d := all.draw(7, n, "valkey")
		if again := all.draw(7, n, "valkey"); d.title() != again.title() {
			t.Errorf("round %d: the same seed chose %q and then %q", n, d.title(), again.title())
		}
		missing = slices.DeleteFunc(missing, func(name string) bool { return name == d.second.name || name == d.first.name || name == d.condition })
	}
	if len(missing) > 0 {
		t.Errorf("%d rounds drew no %v", rounds, missing)
	}
}
