package main

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

func fileWithLines(t *testing.T, lines string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "outcomes.yaml")
	if err := os.WriteFile(file, []byte("name: outcomes\nkeys: 10\ncommands: {send: ["+lines+"]}"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestOutcomesAreCountedOnce counts the replies of a counter, which are 1, 2, 3 and so on by any route.
func TestOutcomesAreCountedOnce(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const (
		named = `outcomes: {first: 1, early: 2|3|4}`
		incr  = `{command: INCR n, ` + named + `}`
	)
	url, _ := startAgents(t, "a", "b")
	all := map[string]int64{"first": 1, "early": 3, "other": 396}
	for name, c := range map[string]struct {
		lines, flags string
		want         map[string]int64
	}{
		"open loop":     {incr, "", all},
		"pipeline":      {incr, "--rate 0 --pipeline 8", all},
		"agents":        {incr, "--agents 2 --join " + url, all},
		"replicas":      {incr, "--replicas 1 --wait-replicas 1", all},
		"transaction":   {`{transaction: [INCR n, EXISTS n], ` + named + `}`, "", all},
		"one name":      {incr + `, {command: INCRBY n 1, name: INCR, outcomes: {early: 2|3|4, first: 1}}`, "--rate 0 --pipeline 8", all},
		"null in RESP3": {`{command: HGET n f, outcomes: {none: null}}`, "--rate 0 --pipeline 8 --resp 3", map[string]int64{"none": 400, "other": 0}},
		"unexpected":    {`iteration: [{command: INCR n, expect: 1|2|9, ` + named + `}]`, "", map[string]int64{"first": 1, "early": 1, "other": 1}},
	} {
		t.Run(name, func(t *testing.T) {
			flags := strings.Fields("run --format json --requests 400 --rate 2000 -c 4 --warmup 0s --timeout 30s --migrate 0 " + c.flags)
			p := start(t, append(flags, "-w", fileWithLines(t, c.lines))...)
			p.wait()
			got := map[string]int64{}
			for _, outcome := range p.record().Totals.Outcomes {
				got[outcome.Name] = outcome.Count
			}
			if !maps.Equal(got, c.want) {
				t.Errorf("the outcomes are %v, want %v\n%s", got, c.want, &p.stderr)
			}
		})
	}
}

func TestOutcomesNeedTheDefaultDriver(t *testing.T) {
	p := start(t, "run", "--driver", "go-redis", "-w", fileWithLines(t, "{command: INCR n, outcomes: {first: 1}}"))
	p.expectExit(exitUsage)
	if !strings.Contains(p.stderr.String(), "has outcomes") {
		t.Errorf("the refusal is %s", &p.stderr)
	}
}

func TestOutcomesAndClocksNeedWholeRuns(t *testing.T) {
	for line, reason := range map[string]string{
		"{command: INCR n, outcomes: {first: 1}}": "would change the outcomes",
		"{command: 'SET n {now:ms}'}":             "the clock in the commands",
	} {
		p := start(t, "sweep", "--vary", "rate=100,200", "--turns", "50ms", "--runs", "1", "--duration", "1s", "-w", fileWithLines(t, line))
		p.expectExit(exitUsage)
		if !strings.Contains(p.stderr.String(), reason) {
			t.Errorf("%s: the refusal is %s", line, &p.stderr)
		}
	}
}
