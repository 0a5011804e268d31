package fuzz

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestEachDayContinuesTheLast(t *testing.T) {
	const names = "abcdefg"
	var all []target
	for _, name := range names {
		all = append(all, target{name: string(name)})
	}
	for perDay, want := range map[int]int{0: 1, 1: 1, 3: 3, 7: 7, 100: 7} {
		const days = 10
		fuzzed := ""
		for day := range days {
			// The runs begin at different hours, and pass the end of a year.
			date := time.Date(2026, 12, 27+day, 2*day, 0, 0, 0, time.UTC)
			for _, chosen := range turnOf(date, all, perDay) {
				fuzzed += chosen.name
			}
		}
		if len(fuzzed) != days*want || !strings.Contains(strings.Repeat(names, days+1), fuzzed) {
			t.Errorf("with time for %d a day: fuzzed %s, want %d a day in turn", perDay, fuzzed, want)
		}
	}
}

func TestFindTargets(t *testing.T) {
	const slots = "slotbench/internal/redis/slot"
	got, err := findTargets(t.Context(), []string{".", slots}, regexp.MustCompile("Ranges$"))
	if want := []target{{slots, "FuzzParseRanges"}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
	if got, err := findTargets(t.Context(), []string{"."}, regexp.MustCompile("")); err == nil {
		t.Errorf("a package without targets: got %v, want an error", got)
	}
}

func TestOnlyAFuzzedTargetWithoutFindingsPasses(t *testing.T) {
	const (
		seeds  = "fuzz: elapsed: 0s, gathering baseline coverage: 0/9 completed\n"
		fuzzed = seeds + "fuzz: elapsed: 3s, execs: 300 (100/sec), new interesting: 1 (total: 10)\n" +
			"fuzz: elapsed: 5s, execs: 512 (106/sec), new interesting: 1 (total: 10)\n"
		failure = "--- FAIL: FuzzRead (5.01s)\n"
	)
	failed := errors.New("exit status 1")
	for _, c := range []struct {
		name, output string
		exit         error
		inputs       int
		passes       bool
	}{
		{"nothing found", fuzzed + "PASS\n", nil, 512, true},
		{"the fuzzer's own deadline", fuzzed + failure + "    context deadline exceeded\nFAIL\n", failed, 512, true},
		{"the target's deadline", fuzzed + failure + "    read_test.go:9: context deadline exceeded\nFAIL\n", failed, 512, false},
		{"only seeds", seeds + "PASS\n", nil, 0, false},
		{"does not compile", "FAIL\tpackage [build failed]\n", failed, 0, false},
	} {
		if inputs, err := judge(c.output, c.exit); inputs != c.inputs || (err == nil) != c.passes {
			t.Errorf("%s: %d inputs, error %v; want %d inputs, passed %v", c.name, inputs, err, c.inputs, c.passes)
		}
	}
}
