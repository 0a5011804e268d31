package main

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"slotbench/internal/testkit"
)

func TestDryRunOfLocalSystemsFitsTheScreen(t *testing.T) {
	testkit.Long(t)
	p := start(t, "reference", "reference --nodes 1", "--cores", "4", "--total-memory", "1gb", "--runs", "5", "--rate", "100", "--dry-run")
	p.expectExit(exitOK)
	text, rows := p.stdout.String(), 0
	for line := range strings.Lines(text) {
		rows += 1 + (utf8.RuneCountInString(line)-2)/80
	}
	if rows > 23 || strings.Count(text, "1.00 GB") != 2 {
		t.Errorf("want at most 23 rows, and 1.00 GB for both systems:\n%s", text)
	}
	// Ten runs have 12 s each. Their launches add a time that depends on the machine.
	if !regexp.MustCompile(`it takes about (1[2-9]\d s|[23]\d\d s|\d+ min)`).MatchString(strings.Join(strings.Fields(text), " ")) {
		t.Errorf("want a time of 120 s or more:\n%s", text)
	}
}

func TestTheOverheadOfNodesIsNamedIfItMatters(t *testing.T) {
	testkit.Long(t)
	for flags, want := range map[string]bool{"40mb --keys 1m": true, "40mb --keys 100": false, "2gb --keys 10m": false} {
		p := start(t, strings.Fields("run --nodes 4 --rate 100 -c 4 --dry-run --total-memory "+flags)...)
		p.expectExit(exitOK)
		if text := p.stdout.String(); strings.Contains(text, "without any key") != want || (want && !strings.Contains(text, "refuses writes")) {
			t.Errorf("--total-memory %s:\n%s", flags, text)
		}
	}
}

func TestDryRunCountsTheMemoryOfReplicas(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := start(t, "--nodes", "2", "--replicas", "1", "--keys", "500k", "--rate", "100", "--migrate", "0", "--dry-run")
	p.expectExit(exitOK)
	text := strings.Join(strings.Fields(p.stdout.String()), " ")
	var primaries, all float64
	_, sums, _ := strings.Cut(text, "All 2 nodes together: ")
	if _, err := fmt.Sscanf(sums, "%g MB. With 2 replicas: %g MB", &primaries, &all); err != nil || math.Abs(all-2*primaries) > 2 {
		t.Errorf("want twice the memory with a replica for each node (%v):\n%s", err, text)
	}
}
