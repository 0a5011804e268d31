package histories

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/scripts/trials.d/trial"
)

func TestMain(m *testing.M) {
	trial.BeGuard()
	os.Exit(m.Run())
}

// historiesTestLimit is the timeout for one test.
const historiesTestLimit = time.Minute

// TestClusterIsLinearizable checks the registers and counters of a real cluster
// while slots move and a replica takes over: each must behave as if there were
// only one copy of it.
func TestClusterIsLinearizable(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	dir := t.TempDir()
	if err := trial.Build(t.Context(), dir, "slotbench/cmd/server"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), historiesTestLimit)
	defer cancel()
	var out strings.Builder
	err := historiesRun(ctx, historiesOptions{server: filepath.Join(dir, "server"), rounds: 1, seed: 5, clients: 6, keys: 10, nodeTimeout: 5 * time.Second}, &out)
	if err != nil || !strings.Contains(out.String(), "\n20 slots moved, 1 failovers by command, 0 kills\n") || strings.Count(out.String(), "linearizable\n") != 10 {
		t.Errorf("got error %v; want no error, 20 moved slots, 1 failover and 10 linearizable keys:\n%s", err, out.String())
	}
}
