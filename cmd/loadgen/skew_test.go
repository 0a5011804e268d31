package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// TestSkewBeforeAndAfter moves the hot key to the empty node. Its old one had 60 % of the requests
// and 39 % of the others, or 3.0 times the mean; then the fullest has 40 %, or 1.6 times.
func TestSkewBeforeAndAfter(t *testing.T) {
	const move = " --format table --event 'at=50% " + there + "'"
	both := regexp.MustCompile(`slot skew +(2\.9|3\.0)\d+ → 1\.[56]\d+`)
	for _, systems := range []string{sysA, existing, sysA + " " + sysB + " --runs 1"} {
		if s := runLopsided(t, systems+move+" --gate 'skew > 2.8' --gate 'skew.after < 1.7'").exits(exitOK); !both.Match(s.stdout.Bytes()) {
			t.Errorf("%s: the table lacks the skew before and after the migration", systems)
		}
	}
	if s := runLopsided(t, sysA+move+" --event 'at=70% "+back+"'").exits(exitOK); regexp.MustCompile(`slot skew.*→`).Match(s.stdout.Bytes()) {
		t.Error("the table has two skews, although the slot has returned")
	}
}

func TestAPrefixThatMovesKeysIsNamed(t *testing.T) {
	const run = "run " + existing + " --rate 100 --requests 10 --warmup 0s --files=false --keys 100 "
	for flags, moves := range map[string]bool{
		"-w uniform":                                          false,
		"-w uniform --keep --key-prefix=":                     false,
		"-w uniform --keep --key-prefix app:":                 true,
		"-w uniform --keep --key-prefix app:0f3u:":            false,
		"-w seed-slot --keep --key-prefix app:":               false, // all keys have a hash tag
		"--command 'GET {key}' --keep --key-prefix app:":      true,
		"--command 'GET {{slot}}{key}' --keep --key-prefix a": false,
	} {
		s := simulate(t, lopsidedSystems.open, run+flags).exits(exitOK)
		if got := len(noticesWith(s.record(), "prefix_moves_keys")) > 0; got != moves {
			t.Errorf("%s: notice %t, want %t", flags, got, moves)
		}
		dry := simulate(t, lopsidedSystems.open, run+flags+" --dry-run").exits(exitOK)
		if got := strings.Contains(dry.stdout.String(), "warning"); got != moves {
			t.Errorf("%s: the dry run warns: %t, want %t", flags, got, moves)
		}
	}
}

// TestOlderSkewsAreNotCompared turns records into those of earlier releases.
func TestOlderSkewsAreNotCompared(t *testing.T) {
	testkit.Long(t)
	for _, c := range []struct {
		flags, oldPrefix string
		ended            string // the metrics that are no longer compared
	}{
		{sysA + " --migrate 0", "", ""},
		{sysA + " --migrate 5", "", "skew"},
		{existing, "slotbench:1:", "skew skew.keys"},
		{existing + " -w seed-slot --keys 10", "slotbench:1:", ""}, // all keys have a hash tag
	} {
		dir := t.TempDir()
		path := filepath.Join(runLopsided(t, c.flags).exits(exitOK).out, results.RunFile)
		for day := range 10 {
			age := map[bool]string{true: "old", false: "new"}[day < 5]
			editJSON(t, path, filepath.Join(dir, age, fmt.Sprint(day), results.RunFile), func(record map[string]any) {
				record["started"] = "2026-01-1" + fmt.Sprint(day) + "T02:00:00Z"
				skew := record["skew"].(map[string]any)
				skew["keys"] = skew["ops"] // lopsidedLoad has no preload
				if age == "old" {
					record["schema"] = 1
					delete(record, "methods")
					record["config"].(map[string]any)["key_prefix"] = c.oldPrefix
				}
			})
		}
		for _, metric := range []string{"skew", "skew.keys"} {
			want := exitOK
			if slices.Contains(strings.Fields(c.ended), metric) {
				want = gate.ExitCannotTell
			}
			for command, newer := range map[string]string{"compare": "new", "trend": "new/5"} {
				var out strings.Builder
				args := []string{command, filepath.Join(dir, "old"), filepath.Join(dir, newer), "--gate", metric + " < +10%", "--cannot-tell-exit", "4"}
				if exit := execute(args, &out, &out); exit != want {
					t.Errorf("%s of %s, gate on %s: exit %d, want %d:\n%s", command, c.flags, metric, exit, want, &out)
				}
			}
		}
	}
}
