package main

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/shell"
	"slotbench/results"
)

// These folders in testdata/releases hold records that the release of that commit has written,
// without their counts by slot and their certificates:
//
//	night       a default run, with a migration and two gates
//	fast, slow  closed loops of 8 connections to one server, over links of 3 and 10 ms
//	sweep       one round of releasedSweep
var releases = []string{"e3288bb", "afbaf0d"}

const releasedSweep = "sweep reference --vary pipeline=1,4 --runs 1 --keys 100 --duration 300ms -c 4"

// editJSON changes a stored file without reading it as today's type.
func editJSON(t *testing.T, from, to string, edit func(fields map[string]any)) {
	t.Helper()
	var fields map[string]any
	if err := json.Unmarshal(testkit.ReadFile(t, from), &fields); err != nil {
		t.Fatal(err)
	}
	edit(fields)
	text, err := json.Marshal(fields)
	if err == nil {
		err = results.WriteFile(to, text)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestRecordsOfReleasesKeepTheirOutcomes(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	dir := t.TempDir()
	day := time.Date(2026, 1, 1, 2, 0, 0, 0, time.UTC)
	for _, release := range releases {
		for _, kind := range []string{"night", "fast", "slow"} {
			for i := range 5 {
				day = day.AddDate(0, 0, 1)
				editJSON(t, filepath.Join("testdata/releases", release, kind, results.RunFile), filepath.Join(dir, release, kind, fmt.Sprint(i), results.RunFile),
					func(record map[string]any) { record["started"] = day })
			}
		}
	}
	loadgen := func(line string) (exit int, output string) {
		args, _ := shell.Split(strings.NewReplacer("OLD", dir+"/"+releases[0], "NEW", dir+"/"+releases[1]).Replace(line))
		var out strings.Builder
		return execute(args, &out, &out), out.String()
	}
	const cannotTell = gate.ExitCannotTell
	for line, want := range map[string]int{
		"compare ANY/fast ANY/slow --gate 'throughput > -20%'":   exitGate,
		"compare ANY/slow ANY/fast --gate 'throughput > -20%'":   exitOK,
		"compare ANY/fast ANY/slow --gate 'p50 < +20%'":          exitGate,
		"compare ANY/slow ANY/fast --gate 'throughput > 3000'":   exitGate,
		"compare OLD/night NEW/night --gate 'memory < +50%'":     exitOK,
		"compare OLD/night NEW/night --gate 'migration < +900%'": cannotTell,
		"trend OLD/night NEW/night/0 --gate 'memory < +50%'":     exitOK,
		"trend OLD/night NEW/night/0 --gate 'p50 < +100%'":       exitOK,
		"trend OLD/night NEW/night/0 --gate 'migration < +900%'": cannotTell,
		"trend OLD/night NEW/night/0 --gate 'migration < 10s'":   exitOK,
		"trend ANY/night --gate 'migration < 1ms'":               exitGate,
		"trend OLD/fast NEW/fast NEW/slow/0 --gate 'errors < 1'": exitOK,
	} {
		for _, release := range []string{"OLD", "NEW"} {
			if exit, output := loadgen(strings.ReplaceAll(line, "ANY", release) + " --cannot-tell-exit 4"); exit != want {
				t.Errorf("%s with %s: exit %d, want %d:\n%s", line, release, exit, want, output)
			}
			if !strings.Contains(line, "ANY") {
				break
			}
		}
	}
	for _, release := range []string{"OLD", "NEW"} {
		exit, output := loadgen("report --format json " + release + "/night/0")
		rec, err := results.Unmarshal([]byte(output))
		if exit != exitOK || err != nil || len(rec.Gates) != 2 || rec.Gates[0].Outcome != gate.Held || rec.Gates[1].Outcome != gate.Broken {
			t.Errorf("report of %s: exit %d, %v:\n%.2000s", release, exit, err, output)
		}
	}
}

func TestSweepsOfReleasesResume(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	today := simulate(t, plain, releasedSweep+" --turns 0").exits(exitOK)
	pinned, err := results.ReadRun(filepath.Join(today.out, "round01-point001"))
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range releases {
		for _, c := range []struct {
			line string
			edit func(config map[string]any)
			want string // in the refusal
		}{
			{line: releasedSweep},
			{line: "sweep --connections=4 --target reference --vary P=1,4 --runs 1 --duration 0.3s --keys 100 --name mine"},
			{line: releasedSweep + " --seed 2", want: "other systems or flags"},
			{line: strings.Replace(releasedSweep, "1,4", "1,8", 1), want: "other systems or flags"},
			{releasedSweep, func(config map[string]any) { config["server_cpus"] = "999" }, "other CPUs"},
			{releasedSweep, func(config map[string]any) { config["workload"].(map[string]any)["value_size"] = "7" }, "another version of the workload"},
		} {
			out := t.TempDir()
			if err := os.CopyFS(out, os.DirFS(filepath.Join("testdata/releases", release, "sweep"))); err != nil {
				t.Fatal(err)
			}
			for _, point := range []string{"round01-point001", "round01-point002"} {
				path := filepath.Join(out, point, results.RunFile)
				editJSON(t, path, path, func(record map[string]any) {
					config := record["config"].(map[string]any)
					config["server_cpus"] = pinned.Config.ServerCPUs // as if it had run on this machine
					config["client_cpus"] = pinned.Config.ClientCPUs
					if c.edit != nil {
						c.edit(config)
					}
				})
			}
			s := simulate(t, plain, c.line, "--out", out)
			if (s.exit == exitOK) != (c.want == "") || !strings.Contains(s.stderr.String(), c.want) {
				t.Errorf("%s on the sweep of %s: exit %d, want the refusal %q", c.line, release, s.exit, c.want)
			}
		}
	}
}

// If this fails, the field of a new flag is not zero by default; see withZeroDefaults.
func TestASweepKeepsItsIdentity(t *testing.T) {
	t.Parallel()
	var journal struct{ Identity string }
	s := simulate(t, plain, "sweep --vary pipeline=1,4 --runs 1 --keys 100 --rate 100 --duration 100ms --turns 0").exits(exitOK)
	if err := json.Unmarshal(testkit.ReadFile(t, filepath.Join(s.out, "sweep.json")), &journal); err != nil || journal.Identity != "11584087efc326b56c1c9e9e" {
		t.Errorf("identity %q, %v", journal.Identity, err)
	}
}

// numberedReleases have a whole record of a default run in testdata/releases. Beside it lies
// printed.csv, the summary that the release itself has printed for it.
var numberedReleases = []string{"0.13.0", "0.14.0", "0.15.0"}

func TestRecordsOfNumberedReleasesOpenWhole(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	columns := func(text []byte) map[string]string {
		rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
		if err != nil || len(rows) != 2 {
			t.Fatalf("want a header and a row, got %v:\n%s", err, text)
		}
		byName := map[string]string{}
		for i, name := range rows[0] {
			byName[name] = rows[1][i]
		}
		return byName
	}
	for _, release := range numberedReleases {
		dir := filepath.Join("testdata/releases", release, "night")
		report := func(format string) []byte {
			var stdout, stderr bytes.Buffer
			if exit := execute([]string{"report", "--format", format, dir}, &stdout, &stderr); exit != exitOK || stdout.Len() == 0 {
				t.Fatalf("%s as %s: exit %d:\n%s", release, format, exit, &stderr)
			}
			return stdout.Bytes()
		}
		for _, format := range []string{"table", "markdown", "html"} {
			report(format)
		}
		converted, err := results.Unmarshal(report("json"))
		if err != nil || converted.Methods[results.MethodMover] != 4 || len(converted.Notices) == 0 {
			t.Errorf("%s as JSON: %v, or it lacks its methods or its notices", release, err)
		}
		then := columns(testkit.ReadFile(t, filepath.Join(dir, "printed.csv")))
		now := columns(report("csv-summary"))
		for _, name := range []string{
			"time", "requests", "throughput_ops_per_s", "p50_us", "p99_us", "migration_s", "moved_slots", "skew_ratio", "memory_bytes", "verdict", "gates",
		} {
			if then[name] == "" || now[name] != then[name] {
				t.Errorf("%s: %s is %q, but the release has printed %q", release, name, now[name], then[name])
			}
		}
	}
}
