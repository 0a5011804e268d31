package main

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"slotbench/internal/app/engine"
	"slotbench/internal/text/cli/helptest"
	"slotbench/internal/text/live"
	"slotbench/results"
)

// progressLine returns the words of a state's status.
func progressLine(s engine.State) string { return fmt.Sprint(statusOf(s)) }

func TestProgressLine(t *testing.T) {
	hits := 0.875
	line := progressLine(engine.State{Phase: "measuring", Share: 0.5, Requests: 1000, Errors: 3, OpsPerSec: 250, P50US: 100, P99US: 2000, HitRatio: &hits, Response: &results.LiveResponse{}})
	for _, want := range []string{"measuring", "1000 requests", "250.0 ops/s", "p50 100 µs", "p99 2.00 ms", "87.5 % hits", "3 errors", "3 errors"} {
		if !strings.Contains(line, want) {
			t.Errorf("progress line %q does not contain %q", line, want)
		}
	}
	shared := progressLine(engine.State{Phase: "measuring", Share: 0.5, Requests: 1, LagP99US: 1500, Latest: 1, Agents: []string{"a", "b", "c"}, Lost: 1})
	if want := "2 of 3 agents, b 1.50 ms late"; !strings.Contains(shared, want) {
		t.Errorf("progress line %q does not contain %q", shared, want)
	}
}

func TestEveryCommandShowsProgress(t *testing.T) {
	helptest.CheckProgress(t, func(stderr io.Writer) (*cobra.Command, *live.Line) {
		p := newProgram(io.Discard, stderr)
		return newRoot(p), p.progress.Line
	}, map[string]string{
		"version": "it prints a constant", "drivers": "it prints built-in text",
		"workloads": "it prints built-in text", "list": "it prints built-in text",
		"show": "it reads one workload", "check": "it reads one workload",
		"agent": "it serves until Ctrl-C, and prints a line for each run; the run shows the progress",
	})
}
