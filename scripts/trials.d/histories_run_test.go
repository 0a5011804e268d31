package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/suite"
	"slotbench/scripts/trial"
	"slotbench/targets/launch"
)

// serverBinary is the path of the server, which TestMain builds once for all
// tests.
var serverBinary string

// TestMain builds the server for the tests. When a test launches servers,
// TestMain also runs in a second process, which stops them.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == launch.GuardArg {
		os.Exit(launch.Guard())
	}
	os.Exit(buildAndTest(m))
}

func buildAndTest(m *testing.M) int {
	dir, err := os.MkdirTemp("", "slotbench-test-*")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	serverBinary = filepath.Join(dir, "server")
	if err := trial.Build(context.Background(), dir, "slotbench/cmd/server"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// historiesTestLimit is the timeout for one test.
const historiesTestLimit = time.Minute

// TestClusterIsLinearizable checks the registers and counters of a real cluster
// while slots move and a replica takes over: each must behave as if there were
// only one copy of it.
func TestClusterIsLinearizable(t *testing.T) {
	suite.Long(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), historiesTestLimit)
	defer cancel()
	var out strings.Builder
	err := historiesRun(ctx, historiesOptions{server: serverBinary, rounds: 1, seed: 5, clients: 6, keys: 10, nodeTimeout: 5 * time.Second}, &out)
	if err != nil || !strings.Contains(out.String(), "\n20 slots moved, 1 failovers by command, 0 kills\n") || strings.Count(out.String(), "linearizable\n") != 10 {
		t.Errorf("got error %v; want no error, 20 moved slots, 1 failover and 10 linearizable keys:\n%s", err, out.String())
	}
}
