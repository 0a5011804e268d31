package main

import (
	"strings"
	"testing"

	"slotbench/internal/app/engine"
	"slotbench/results"
)

func TestCut(t *testing.T) {
	for _, c := range []struct {
		width int
		want  string
	}{{0, "12 µs"}, {6, "12 µs"}, {5, "12 µ"}, {1, ""}} {
		if got := cut("12 µs", c.width); got != c.want {
			t.Errorf("cut to width %d = %q, want %q", c.width, got, c.want)
		}
	}
}

func TestProgressLine(t *testing.T) {
	hits := 0.875
	line := progressLine(engine.State{Phase: "measuring", Share: 0.5, Requests: 1000, Errors: 3, OpsPerSec: 250, P50US: 100, P99US: 2000, HitRatio: &hits, Response: &results.LiveResponse{}}, 0)
	for _, want := range []string{"measuring", "50 %", "1000 requests", "250.0 ops/s", "p50 100 µs", "p99 2.00 ms", "87.5 % hits", "3 errors", "3 errors"} {
		if !strings.Contains(line, want) {
			t.Errorf("progress line %q does not contain %q", line, want)
		}
	}
	shared := progressLine(engine.State{Phase: "measuring", Share: 0.5, Requests: 1, LagP99US: 1500, Latest: 1, Agents: []string{"a", "b", "c"}, Lost: 1}, 0)
	if want := "2 of 3 agents, b 1.50 ms late"; !strings.Contains(shared, want) {
		t.Errorf("progress line %q does not contain %q", shared, want)
	}
	if line := progressLine(engine.State{Phase: "checking", Share: -1}, 0); strings.TrimSpace(line) != "checking" {
		t.Errorf("progress line = %q, want only the phase name", line)
	}
}
