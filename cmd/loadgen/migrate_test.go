package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/run/system"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// movesIn sets the time that a slot takes to move.
func movesIn(took time.Duration) plant { return func(s *fake.System) { s.MoveTook = took } }

// slowAndFast are systems that move the ten slots of tenSlots in 4 s and in 1 s.
var slowAndFast = systems{sysA: {movesIn(400 * ms)}, sysB: {movesIn(100 * ms)}}

// tenSlots has too few requests to move its slots back and forth for a p99.
const tenSlots = "migrate --sizes 30 --slots 10 --value-size 100 --rate 50 --pause-probes off "

// reported returns what loadgen report prints of the folder.
func (s *simulation) reported(format string) string {
	s.t.Helper()
	return storedResult{line: "report " + s.out}.print(s.t, format)
}

// printAgain replaces the output by that of loadgen report.
func (s *simulation) printAgain(format string) {
	s.t.Helper()
	s.stdout.Reset()
	s.stdout.WriteString(s.reported(format))
}

func TestMigrateComparesRuns(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	var opened []string
	open := func(o system.Options) (system.Simulated, error) {
		opened = append(opened, o.Target)
		return slowAndFast.open(o)
	}
	s := simulate(t, open, tenSlots+"--strategy key-by-key --runs 5 --gate 'migration < -50%' --format csv-summary", sysA, sysB).exits(exitOK)
	s.checkCells("runs=5|5 migration_s=4|1 change_ratio=|0.25 outcome=|better gate_outcome=|held moved_keys=30|30")
	for block := range slices.Chunk(opened, 2) {
		if len(opened) != 10 || block[0] == block[1] {
			t.Fatalf("want five blocks with each system once: %v", opened)
		}
	}
	if again := s.reported("csv-summary"); again != s.stdout.String() {
		t.Errorf("the folder gives another summary:\n%s", again)
	}
	if text := strings.Join(strings.Fields(s.reported("table")), " "); !strings.Contains(text, "in migration time (−75") || strings.Contains(text, "warning") {
		t.Errorf("want a conclusion, and no warning: %s", text)
	}
	simulate(t, open, tenSlots+"--runs 5 --out", s.out).exits(exitUsage)
}

func TestMigrateOptions(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	failing := systems{sysB: {func(s *fake.System) { s.MigrateErr = errors.New("BUSYKEY") }}}
	atomicToo := systems{sysB: {func(s *fake.System) { s.OtherStrategies = []targets.Strategy{targets.Atomic} }}}
	for _, c := range []struct {
		systems systems
		flags   string
		exit    int
		cells   string
	}{
		{slowAndFast, "--gate 'migration < 2s' " + sysB, exitOK, "gate_outcome=held gates=migration+<+2s+on+local:redis+--strategy+key-by-key:+held"},
		{slowAndFast, "--gate 'migration < 2s' " + sysA + " " + sysB, exitGate, "gate_outcome=broken|held"},
		{slowAndFast, "--gate 'migration < +5%' " + sysA, exitUsage, ""},
		{nil, "--replicas 1 --sizes 20 --value-size 16kb", exitOK, "replicas=3 keys=30|20 value_bytes=16000|16000"},
		{nil, "--replicas 1 " + existing, exitUsage, ""},
		{systems{sysA: {limit(500)}}, "--rate 0 " + sysA, exitOK, "migration_s=0.02"},
		{nil, sysA + " " + sysA, exitOK, "runs=1|1"},
		{failing, sysA + " " + sysB, exitFailed, "migration_s=0.02|"},
		{atomicToo, sysB, exitOK, "method=key-by-key|atomic"},
		{atomicToo, "--strategy atomic " + sysA + " " + sysB, exitUsage, "migration_s=|0.02"},
	} {
		s := simulate(t, c.systems.open, tenSlots+"--format csv "+c.flags).exits(c.exit)
		if c.cells == "" {
			continue
		}
		s.checkCells(c.cells)
		if again := s.reported("csv"); again != s.stdout.String() {
			t.Errorf("%s: the folder gives other rows:\n%s", c.flags, again)
		}
	}
}

// TestMigrateSaysTheSameInEachFormat moves ten slots back and forth. The fake counts 10 bytes for each.
func TestMigrateSaysTheSameInEachFormat(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	s := simulate(t, systems{sysA: {movesIn(40 * ms)}}.open, "migrate --sizes 30 --slots 10 --rate 1000 --format csv-summary", sysA).exits(exitOK)
	const same = "migration_s=0.4 migration_median_of=3 moved_bytes=100 migration_bytes_per_s=250"
	s.checkCells(same + " bounds=pause_ms:at_most+source_peak_memory_bytes:at_least+node_peak_memory_bytes:at_least")
	var rows []map[string]any
	if err := json.Unmarshal([]byte(s.reported("json")), &rows); err != nil {
		t.Fatal(err)
	}
	const ofMove = " seconds=0.4 bytes=100 mb_per_sec=0.00025 keys=30"
	for pair := range strings.FieldsSeq(same + ofMove) {
		if name, want, _ := strings.Cut(pair, "="); fmt.Sprint(rows[0][name]) != strings.ReplaceAll(want, "+", " ") {
			t.Errorf("JSON has %s = %v, want %s", name, rows[0][name], want)
		}
	}
	s.printAgain("csv")
	s.checkCells(same + " keys=30")
}

func TestInterruptedMigrateKeepsItsRunsAndRestoresTheCluster(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	s := &simulation{t: t}
	var opened []*fake.System
	open := systems{existing: {movesIn(100 * ms), func(system *fake.System) {
		if opened = append(opened, system); len(opened) == 5 { // the third run, after a dry run for each size
			system.Opens = func(move targets.Move) {
				if move.Slot == 4 {
					s.interrupt(context.Canceled)
				}
			}
		}
	}}}.open
	s.run(open, tenSlots+"--strategy key-by-key --sizes 40 --runs 5 --format csv", existing).exits(exitFailed)
	s.checkCells("keys=30 runs=2 migration_s=1")
	last := opened[len(opened)-1]
	if before := fake.NewCluster(len(last.Data), false); last.Keys() != 0 || last.Owners.Slots(0) != before.Owners.Slots(0) {
		t.Errorf("%d keys are left, and the first node has %d slots", last.Keys(), last.Owners.Slots(0))
	}
}

func TestMigrateKeepsTheRecordThatItsFolderHad(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	s := simulate(t, plain, tenSlots, sysA).exits(exitOK)
	simulate(t, plain, tenSlots, sysA, "--out", s.out).exits(exitOK)
	simulate(t, plain, tenSlots, sysB, "--out", s.out).exits(exitOK)
	if older, _ := filepath.Glob(filepath.Join(s.out, "*", "older-1", "run.json")); len(older) != 1 || strings.Count(s.reported("csv"), "\n") != 3 {
		t.Errorf("want one older record, and a row for each system; got %v and\n%s", older, s.reported("csv"))
	}
	if err := os.RemoveAll(filepath.Join(s.out, "local-redis-key-by-key-30")); err != nil {
		t.Fatal(err)
	}
	s.printAgain("csv")
	s.checkCells("target=reference")
}

func TestRefusedMigrateLeavesNoFolder(t *testing.T) {
	onOneCPU(t)
	inUse := systems{existing: {func(s *fake.System) {
		s.Data[0]["b"] = "the user's"
		s.OtherStrategies = []targets.Strategy{targets.Atomic}
	}}}
	s := simulate(t, inUse.open, tenSlots+"--strategy key-by-key,atomic", existing, "--out", filepath.Join(t.TempDir(), "new")).exits(exitUsage)
	if exists(s.out) || strings.Count(s.stderr.String(), "To agree") != 1 {
		t.Error("want one refusal, and no folder")
	}
}

func TestMigrateKeepsItsBackgroundSmall(t *testing.T) {
	onOneCPU(t)
	text := simulate(t, plain, "migrate --bytes 20mb --value-size 1mb --dry-run").exits(exitOK).stdout.String()
	if !strings.Contains(text, "10,020 keys (3") { // 20 MB that move, and 10,000 keys of 1 kB
		t.Error("want between 30 and 40 MB")
	}
}

func TestMigrateFailsIfKeysAreLost(t *testing.T) {
	emptiesTheSource := func(s *fake.System) {
		s.Opens = func(move targets.Move) { clear(s.Data[move.From]) }
	}
	s := simulate(t, systems{sysA: {emptiesTheSource}}.open, "migrate --sizes 30 --slots 10 --rate 1000", sysA).exits(exitFailed)
	if said := s.stderr.String(); !strings.Contains(said, "lost an acknowledged write") {
		t.Errorf("stderr: %s", said)
	}
}
