package main

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/app/compat"
	"slotbench/internal/app/compat/compattest"
	"slotbench/internal/testkit"
	"slotbench/results"
)

func TestOutputIsThatOfRedisBenchmark(t *testing.T) {
	original, err := exec.LookPath(compat.RedisBenchmark)
	if err != nil {
		t.Skipf("%v; install it with scripts/peers", err)
	}
	s := newSession(t)
	_, port, _ := strings.Cut(s.addr, ":")
	random := rand.New(rand.NewPCG(1, 0))
	for range 8 {
		args := append([]string{"-p", port}, compattest.Line(compat.RedisBenchmark, random)...)
		theirs, err := exec.CommandContext(t.Context(), original, args...).Output()
		if err != nil {
			t.Fatalf("%q: %v", args, err)
		}
		s.admin.FlushAll(t.Context())
		p := start(t, slices.Concat([]string{compat.RedisBenchmark}, args, []string{"--", "--files=false"})...)
		if exit := p.wait(); exit != exitOK || p.stderr.Len() > 0 {
			t.Errorf("%q: exit code %d:\n%s", args, exit, &p.stderr)
		}
		if difference := compattest.Difference(string(theirs), p.stdout.String()); difference != "" {
			t.Errorf("%q: %s", args, difference)
		}
	}
}

// TestOutputIsThatOfMemtier compares with golden files, since few machines have the
// original. Before you rewrite them, run scripts/trials originals -outputs.
func TestOutputIsThatOfMemtier(t *testing.T) {
	s := newSession(t)
	_, port, _ := strings.Cut(s.addr, ":")
	for name, options := range map[string]string{
		"default":  "--print-percentiles 50,99.9,99.95,99.99",
		"commands": "--command 'get __key__' --command 'GET b' --command PING --hide-histogram -o table.txt",
	} {
		p := s.run("memtier -p PORT -t 1 -c 2 -n 110 --json-out-file all.json --client-stats client "+options+" -- --files=false --out run", exitOK, "")
		if p.stderr.Len() > 0 {
			t.Errorf("%s: stderr has:\n%s", name, &p.stderr)
		}
		all := p.stdout.String()
		for _, file := range []string{"table.txt", "all.json", "client-1-0-1.csv"} {
			text, err := os.ReadFile(filepath.Join(p.dir, file))
			if err != nil && !os.IsNotExist(err) { // the golden file says which of them a line writes
				t.Fatal(err)
			}
			all += fmt.Sprintf("==> %s\n%s", file, strings.Replace(string(text), `"port": `+port, `"port": PORT`, 1))
		}
		testkit.Golden(t, filepath.Join("testdata", "memtier-"+name+".txt"), strings.Join(compattest.Shape(all), "\n"))
		if name == "default" {
			checkClientFiles(t, p.dir)
		}
		s.admin.FlushAll(t.Context())
	}
}

// checkClientFiles checks that each of two clients has its 10 SETs and 100 GETs, and that
// their bytes and misses add up to those of the record.
func checkClientFiles(t *testing.T, dir string) {
	record, err := results.ReadRun(filepath.Join(dir, "run"))
	if err != nil {
		t.Fatal(err)
	}
	var bytesOut, misses int64
	for client := range 2 {
		text := testkit.ReadFile(t, filepath.Join(dir, fmt.Sprintf("client-1-0-%d.csv", client)))
		series, _, _ := strings.Cut(strings.TrimPrefix(string(text), "Per-Second Benchmark Data\n"), "\n\n")
		rows, err := csv.NewReader(strings.NewReader(series)).ReadAll()
		if err != nil || len(rows) < 2 {
			t.Fatalf("%v:\n%s", err, text)
		}
		sums := map[string]int64{}
		for _, row := range rows[1:] {
			for i, head := range rows[0] {
				n, _ := strconv.ParseInt(row[i], 10, 64)
				sums[head] += n
			}
		}
		if sums["SET Requests"] != 10 || sums["GET Requests"] != 100 {
			t.Errorf("client %d: %v", client, sums)
		}
		bytesOut += sums["SET Total Bytes TX"] + sums["GET Total Bytes TX"]
		misses += sums["GET Misses"]
	}
	if bytesOut != record.Totals.BytesOut || misses != record.Totals.Misses {
		t.Errorf("the clients have %d bytes and %d misses, the record %d and %d", bytesOut, misses, record.Totals.BytesOut, record.Totals.Misses)
	}
}

func TestCalledThroughALink(t *testing.T) {
	for name, want := range map[string]string{
		compat.MemtierProgram: "memtier_benchmark v=2.", compat.RedisBenchmark: "redis-benchmark 8.", compat.ValkeyBenchmark: "valkey-benchmark 9.",
	} {
		link := filepath.Join(t.TempDir(), name)
		if err := os.Symlink(binary, link); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command(link, "--version").CombinedOutput(); err != nil || !strings.HasPrefix(string(out), want) {
			t.Errorf("%s --version: %v: %s", name, err, out)
		}
	}
}

func TestUnwritableFolderKeepsNoRecord(t *testing.T) {
	s := newSession(t)
	_, port, _ := strings.Cut(s.addr, ":")
	const run = "run ADDR --rate 0 --warmup 0s -c 2 -n 50 --keys 10"
	for _, c := range []struct {
		line, says string
		exit       int
	}{
		{"redis-benchmark -p PORT -n 50 -c 2 -t ping,get -q", "GET: ", exitOK},
		{run + " --files=false", "--out", exitOK},
		{run, "could not be written", exitUsage},
		{"memtier -p PORT -n 5 -- --out runs/mine", "could not be written", exitUsage},
	} {
		cmd := exec.Command(binary, strings.Fields(strings.NewReplacer("ADDR", s.addr, "PORT", port).Replace(c.line))...)
		cmd.Dir = t.TempDir()
		if err := os.WriteFile(filepath.Join(cmd.Dir, "runs"), nil, 0o666); err != nil { // this stops root too
			t.Fatal(err)
		}
		out, _ := cmd.CombinedOutput()
		if exit := cmd.ProcessState.ExitCode(); exit != c.exit || !strings.Contains(string(out), c.says) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s", c.line, exit, c.exit, c.says, out)
		}
	}
	if keys := s.admin.DBSize(t.Context()).Val(); keys > 0 {
		t.Errorf("%d keys are left", keys)
	}
}

func TestSummaryOfSeveralTestsIsOneTable(t *testing.T) {
	_, port, _ := strings.Cut(newSession(t).addr, ":")
	p := start(t, compat.RedisBenchmark, "-p", port, "-t", "set,get", "-n", "20", "-c", "1", "--", "--format", "csv-summary")
	if exit := p.wait(); exit != exitOK || strings.Count(p.stdout.String(), "\n") != 3 {
		t.Errorf("exit code %d; want a header and two rows:\n%s%s", exit, &p.stdout, &p.stderr)
	}
}
