package main

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/keycopy"
	"slotbench/internal/app/run/system"
	"slotbench/internal/testkit"
	"slotbench/internal/text/cli/helptest"
	"slotbench/internal/text/live"
	"slotbench/results"
)

// progressLine returns the words of a state's status.
func progressLine(s engine.State) string { return fmt.Sprint(statusOf(s)) }

func TestProgressLine(t *testing.T) {
	hits := 0.875
	line := progressLine(engine.State{Phase: "measuring", Share: 0.5, Requests: 1000, Errors: 3, OpsPerSec: 250, P50US: 100, P99US: 2000, HitRatio: &hits, Response: &results.LiveResponse{}})
	for _, want := range []string{"measuring", "1000 requests", "250 ops/s", "p50 100 µs", "p99 2.00 ms", "87.5 % hits", "3 errors", "3 errors"} {
		if !strings.Contains(line, want) {
			t.Errorf("progress line %q does not contain %q", line, want)
		}
	}
	if line := progressLine(engine.State{Phase: "probing"}); !strings.Contains(line, "finding the peak") {
		t.Errorf("progress line %q does not name the search for the peak", line)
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

func TestLiveLineSaysHowFarACommandIs(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	open := systems{existing: {movesIn(time.Second)}}.open
	for line, want := range map[string]string{
		runLine + "--duration 10s --rate 100":        `measuring  50 %  [45]s left`,
		versusLine + "--rate 100":                    `repetition 2, about \d+s left: measuring +\d+ %`,
		sweepLine + "--rate 100 --vary pipeline=1,2": `round 1 of 1, about \ds left: measuring +\d+ %`,
		searchLine: `trying  load 2, +\d+ %`,
		// Each slot takes a second, so six are left when the fifth begins.
		tenSlots + "--strategy key-by-key --sizes 40 --runs 2 " + existing: `run 2 of 2, about \d+s left: .*measuring  slot 5 of 10  [56]s left`,
	} {
		s := (&simulation{t: t, terminal: true}).run(open, line, "--quiet=false")
		if !regexp.MustCompile(want).Match(s.stderr.Bytes()) {
			t.Errorf("loadgen %s never shows %s in %q", line, want, &s.stderr)
		}
	}
}

func TestInterruptionIsSaidOnce(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	for line, inReport := range map[string]int{
		runLine + "--duration 10s --rate 100": 1, searchLine: 1, // on a terminal, stderr is then silent
		versusLine + "--rate 100": 0, sweepLine + "--rate 100 --vary pipeline=1,2": 0,
		tenSlots + "--strategy key-by-key --sizes 40 " + existing: 0,
	} {
		s := &simulation{t: t}
		open := systems{existing: {movesIn(time.Second)}}.open
		s.run(func(o system.Options) (system.Simulated, error) {
			time.AfterFunc(3*time.Second, func() { s.interrupt(errInterrupted) })
			return open(o)
		}, line, "--format", "table").exits(exitFailed)
		if out, err := strings.Count(s.stdout.String(), "interrupted"), strings.Count(s.stderr.String(), "interrupted"); out != inReport || err != 1 {
			t.Errorf("loadgen %s says it %d times on stdout and %d times on stderr, want %d and 1", line, out, err, inReport)
		}
	}
}

func TestStepsWithTheirOwnCountShowAShare(t *testing.T) {
	copied, compared := new(keycopy.Progress), new(keycopy.Progress)
	copied.Expected.Store(400)
	copied.Seen.Store(400)
	compared.Expected.Store(400)
	compared.Seen.Store(100)
	copied.Verifying.Store(compared)
	rehearsal := engine.State{Phase: "measuring", Share: -1}
	rehearsal.Moving.Share = 0.25
	for _, status := range []live.Status{copyStatus(copied, time.Second), statusOf(rehearsal)} {
		if status.Share != 0.25 || status.Count != "" {
			t.Errorf("got %+v, want only a share of 0.25", status)
		}
	}
}

func TestInterruptedLaunchBlamesNoServer(t *testing.T) {
	ctx, interrupt := context.WithCancelCause(t.Context())
	interrupt(errInterrupted)
	if _, err := (&system.Options{Target: "reference", Nodes: 1}).Open(ctx); fmt.Sprint(err) != "interrupted" {
		t.Errorf("got %v, want only the interruption", err)
	}
}
