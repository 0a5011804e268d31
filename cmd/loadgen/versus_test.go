package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/system"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

// quickLine holds flags that make the runs of a comparison short.
const quickLine = "run --warmup 50ms --keys 500 --nodes 1 --files=false --format json"

func quickly(args ...string) []string {
	return counted(150, slices.Concat(strings.Fields(quickLine+" --out vs"), args))
}

func (p *simulation) comparison() *compare.Comparison {
	p.t.Helper()
	c := new(compare.Comparison)
	if err := json.Unmarshal(p.stdout.Bytes(), c); err != nil {
		p.t.Fatalf("stdout is not a valid comparison: %v\n%s\n%s", err, p.stdout.String(), p.stderr.String())
	}
	return c
}

func TestVersus(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := simulate(t, plain, quickLine, "--rate", "500", "--vs", "reference", "--vs-flag", "--pipeline 2", "--runs", "2", "--seed", "9", "-n", "150",
		"--name", "Reference 1", "--gate", "p99 < 100s", "--cannot-tell-exit", "0").exits(exitOK)
	c := p.comparison()
	names := []string{"Reference 1", "reference (2)", "--pipeline 2"}
	for i, name := range names {
		s := c.Sides[i]
		if s.Name != name || s.Runs != 2 {
			t.Errorf("side %d: %s with %d runs, want %s with 2", i, s.Name, s.Runs, name)
		}
	}
	if len(c.Gates) != 2 || c.Gates[0].Outcome != gate.Held {
		t.Errorf("gates %+v", c.Gates)
	}
	folders, err := filepath.Glob(filepath.Join(p.out, "*", results.RunFile))
	if err != nil || len(folders) != 6 {
		t.Fatalf("%d runs in the folder: %v", len(folders), err)
	}
	for i, folder := range folders {
		rec, err := results.ReadRun(folder)
		if err != nil {
			t.Fatal(err)
		}
		// In each block, the three runs have the same seed. The seed
		// increases by one from block to block.
		if want := uint64(9 + i/3); rec.Config.Seed != want || rec.Config.RatePerSec != 500 {
			t.Errorf("run %d: seed %d, rate %g; want %d and 500", i, rec.Config.Seed, rec.Config.RatePerSec, want)
		}
	}
	kept, err := os.ReadFile(filepath.Join(p.out, versus.ComparisonFile))
	if err != nil || !bytes.Equal(kept, p.stdout.Bytes()) {
		t.Errorf("%s is not what was printed (%v)", versus.ComparisonFile, err)
	}
	var again, stderr bytes.Buffer
	if code := execute([]string{"report", "--format", "json", p.out}, &again, &stderr); code != exitOK {
		t.Errorf("loadgen report: exit %d: %s", code, &stderr)
	}
	if got := again.String(); got != string(kept) {
		t.Errorf("loadgen report prints another comparison:\n%s%s\nwant\n%s", got, &stderr, kept)
	}
}

// TestVersusPilots compares systems without giving a rate. All sides must get
// the same rate, which is half of the simulated peak.
func TestVersusPilots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := simulate(t, plain, quickLine, "--vs", "reference", "--runs", "1", "-n", "150").exits(exitOK)
	var rates []float64
	for _, name := range []string{"001-A", "001-B", "002-A", "002-B"} {
		if rec, err := results.ReadRun(filepath.Join(p.out, name)); err == nil {
			rates = append(rates, rec.Config.RatePerSec)
		}
	}
	if len(rates) != 2 || rates[0] != rates[1] || rates[0] != 5000 {
		t.Errorf("rates %v:\n%s", rates, p.stderr.String())
	}
}

// TestVersusInterrupted interrupts a comparison. It must keep the finished
// runs, and compare them.
func TestVersusInterrupted(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := &simulation{t: t}
	opened := 0
	p.run(func(o system.Options) (system.Simulated, error) {
		if opened++; opened == 2+4 { // each side is checked first
			p.interrupt(errInterrupted)
		}
		return plain(o)
	}, quickLine+" --rate 500 -n 150 --vs reference --runs 50").exits(exitFailed)
	if c := p.comparison(); c.Sides[0].Runs+c.Sides[1].Runs < 3 {
		t.Errorf("compared %d and %d runs; want at least 3 in total", c.Sides[0].Runs, c.Sides[1].Runs)
	}
	if !strings.Contains(p.stderr.String(), "interrupted") {
		t.Errorf("stderr does not mention the interruption:\n%s", p.stderr.String())
	}
}

func TestGateOfOneRun(t *testing.T) {
	t.Parallel()
	for gate, want := range map[string]int{"p99 < 100s": exitOK, "throughput > 1M": exitGate} {
		p := simulate(t, plain, quickLine, "--rate", "0", "-n", "300", "--gate", gate)
		if code := p.exit; code != want || !strings.Contains(p.stderr.String(), gate) {
			t.Errorf("%s: exit %d, want %d:\n%s", gate, code, want, p.stderr.String())
		}
		if r := p.record(); r.Totals.Requests == 0 {
			t.Errorf("%s: the record has no requests", gate)
		}
	}
}

func TestVersusUsage(t *testing.T) {
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"--runs", "5", "--gate", "p99 < +5%"}, "--vs SYSTEM"},
		{[]string{"--primary", "p99"}, "only with --vs"},
		{[]string{"--name", "x"}, "only with --vs"},
		{[]string{"--vs", "reference", "--name", "x", "--name", "x"}, "two systems would be called"},
		{[]string{"--vs", "reference --name x"}, "applies to the whole comparison"},
		{[]string{"--vs", "reference", "--runs", "0"}, "--runs 0"},
		{[]string{"--vs", "memcached://x"}, "memcached"},
		{[]string{"--vs", "--pipeline 16"}, "--vs-flag"},
		{[]string{"--vs", ""}, "want a system"},
		{[]string{"--vs-flag", "pipeline 16"}, "want flags"},
		{[]string{"--vs-flag", "--pipeline 0"}, "want more than 0"},
		{[]string{"--vs-flag", "--nonsense"}, "--nonsense"},
		{[]string{"--vs-flag", "--runs 3"}, "applies to the whole comparison"},
		{[]string{"--vs-flag", "--seed 3"}, "applies to the whole comparison"},
		{[]string{"--vs", "reference extra"}, "extra"},
		{[]string{"--vs", "reference", "--primary", "speed"}, "speed"},
		{[]string{"--vs", "reference", "--format", "xml"}, "xml"},
		{[]string{"--vs", "reference", "--gate", "p99"}, "METRIC"},
		{[]string{"--gate", "p99 < +5%"}, "--vs SYSTEM"},
		{[]string{"--gate", "p99"}, "METRIC"},
		{[]string{"--gate", "downtime < 1s"}, "did you mean pause?"},
		{[]string{"--gate", "detection < 1s"}, "no --event kills"},
		{[]string{"--gate", "pause < 1s", "--migrate", "0"}, "did you mean max?"},
		{[]string{"--gate", "lost < 1", "--event", "at=1s kill node=0", "--runs", "5"}, "did you mean lost-writes?"},
		{[]string{"--gate", "undisturbed.p99 < 1s", "--rate", "5000k"}, "moderate --rate"},
		{[]string{"--gate", "skew.threads < 1.2"}, "only Dragonfly"},
		{[]string{"--gate", "cpu.used > 1"}, "it needs local servers with --cores"},
		{[]string{"--gate", "capacity > 1k", "--rate", "0"}, "did you mean throughput?"},
		{[]string{"--gate", "undisturbed.p95 < 1s", "--rate", "0"}, "did you mean p95?"},
		{[]string{"--cannot-tell-exit", "0"}, "requires a --gate"},
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(append([]string{"run", "--quiet"}, test.args...), &stdout, &stderr); code != exitUsage || !strings.Contains(stderr.String(), test.want) {
			t.Errorf("%q: exit %d, want %d and %q: %s", test.args, code, exitUsage, test.want, stderr.String())
		}
	}
}

// TestVersusHidesPasswords checks that the output hides the passwords of both
// sides.
func TestVersusHidesPasswords(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	one := "redis://:secret1@" + peer.Start(t, "--requirepass", "secret1")
	other := "redis://:secret2@" + peer.Start(t, "--requirepass", "secret2")
	p := start(t, "run", "--target", one, "--vs", other, "--runs", "1", "--rate", "0", "--warmup", "0s", "--requests", "200", "--keys", "500", "--out", "vs")
	p.expectExit(exitOK)
	said := testkit.ReadTree(t, filepath.Join(p.dir, "vs"))
	records := 0
	for name := range said {
		if filepath.Base(name) == results.RunFile {
			records++
		}
	}
	if records != 2 || said[versus.OrderFile] == "" || said[versus.ComparisonFile] == "" {
		t.Errorf("%d records; want 2, %s and %s", records, versus.OrderFile, versus.ComparisonFile)
	}
	said["stdout"] = p.stdout.String()
	said["stderr"] = p.stderr.String()
	for name, text := range said {
		if strings.Contains(text, "secret") {
			t.Errorf("%s contains a password:\n%.2000s", name, text)
		}
	}
}

// TestAllSidesAreCheckedFirst checks that an unreachable side stops the
// comparison before anything is measured, and that no folder remains.
func TestAllSidesAreCheckedFirst(t *testing.T) {
	t.Parallel()
	p := start(t, quickly("--vs", "redis://127.0.0.1:1", "--runs", "5")...)
	if code := p.wait(); code != exitFailed || !strings.Contains(p.stderr.String(), "system redis://127.0.0.1:1: ") {
		t.Errorf("exit %d: %s", code, p.stderr.String())
	}
	if _, err := os.Stat(filepath.Join(p.dir, "vs")); err == nil {
		t.Error("the output folder exists; want none after a failed check")
	}
}

func TestOneRefusalNamesAllServers(t *testing.T) {
	t.Parallel()
	const other = "redis://other.invalid"
	on := systems{existing: {fullDestination}, other: {fullDestination}}
	said := simulate(t, on.open, "reference "+existing+" "+other+" --quiet"+fewKeys).exits(exitUsage).stderr.String()
	if strings.Count(said, "To agree") != 1 || !strings.Contains(said, existing) || !strings.Contains(said, other) {
		t.Errorf("want one hint for both servers:\n%s", said)
	}
}
