package main

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/run/rollbacklog"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
	"slotbench/targets/nodes/scripted"
)

// lossOption is named by the warning that Dragonfly can lose writes in a migration.
const lossOption = "--journal_omit_redundant_writes=false"

// lossRemedy is the part of a refusal that names the consent to lost writes.
const lossRemedy = "add --allow-lost-writes"

// onDragonfly executes a command line in which URL stands for a cluster, and returns all that it prints.
// It adds --allow-eviction, since the scripted nodes do not report their memory.
func onDragonfly(t *testing.T, d *scripted.Dragonfly, line string) (code int, text string) {
	t.Helper()
	var out, stderr bytes.Buffer
	args := strings.Fields(strings.ReplaceAll(line, "URL", "redis://"+d.Nodes[0].Addr()))
	code = execute(append(args, "--allow-eviction", "--out", t.TempDir()), &out, &stderr)
	return code, strings.Join(strings.Fields(out.String()+" "+stderr.String()), " ")
}

func TestMigrationsBesideAnApplicationAreRefused(t *testing.T) {
	d := scripted.StartDragonfly(t, 2, 0)
	d.Put(0, "b", "value")
	for _, line := range []string{
		"run --target URL --keys 500 --migrate 5",
		"run --target URL --keys 500 --migrate 5 --overwrite",
		"migrate --target URL --sizes 10",
		"capacity --target URL --keys 500 --during migrate",
		"versus URL URL --keys 500 --migrate 5",
		"sweep --target URL --keys 500 --vary migrate=0,5",
	} {
		for _, dry := range []string{"", " --dry-run"} {
			code, text := onDragonfly(t, d, line+" --allow-data"+dry)
			if (code != exitUsage && dry == "") || !strings.Contains(text, lossRemedy) || strings.Contains(text, lossOption) {
				t.Errorf("%s%s: exit %d; want a refusal that names the flag, and no warning in\n%s", line, dry, code, text)
			}
			if strings.Contains(text, "trial run 1") {
				t.Errorf("%s%s: a load came before the refusal in\n%s", line, dry, text)
			}
		}
		if code, text := onDragonfly(t, d, line+" --allow-data --allow-lost-writes --dry-run"); code != 0 || strings.Contains(text, lossRemedy) {
			t.Errorf("%s with the flag: exit %d\n%s", line, code, text)
		}
	}
	if pushed := d.Accepted(); len(pushed) > 0 {
		t.Errorf("configurations were pushed: %v", pushed)
	}
}

func TestWhatCannotLoseAnApplicationsWritesNeedsNoFlag(t *testing.T) {
	testkit.Long(t)
	for _, test := range []struct {
		key, flags string
		warnings   int
	}{
		{key: "b", flags: "--allow-data"},
		{flags: "--migrate 5", warnings: 1},
		{key: admin.NewRunPrefix("7") + "b", flags: "--allow-data --migrate 5", warnings: 1},
	} {
		d := scripted.StartDragonfly(t, 2, 0)
		if test.key != "" {
			d.Put(0, test.key, "value")
		}
		code, text := onDragonfly(t, d, "run --target URL --keys 500 --dry-run "+test.flags)
		if code != 0 || !strings.Contains(text, "The run would begin") || strings.Count(text, lossOption) != test.warnings {
			t.Errorf("%+v: exit %d\n%s", test, code, text)
		}
	}
}

func TestAcceptedLossesAreNotWarnedOf(t *testing.T) {
	testkit.Long(t)
	d := scripted.StartDragonfly(t, 2, 0)
	d.Put(0, "b", "value")
	code, text := onDragonfly(t, d, "run --target URL --keys 500 --duration 500ms --warmup 10ms --rate 500 -c 2 --migrate 5 --allow-data --allow-lost-writes")
	if code != 0 || len(d.Accepted()) == 0 || strings.Contains(text, lossOption) {
		t.Errorf("exit %d after %d configurations; want a migration without a warning\n%s", code, len(d.Accepted()), text)
	}
}

// migrateQuietly makes a run with --quiet that moves slots, and whose gate allows no lost write.
func migrateQuietly(t *testing.T, d *scripted.Dragonfly) (code int, codes []string, stderr string) {
	t.Helper()
	var out, said bytes.Buffer
	args := strings.Fields("run --quiet --keys 500 --duration 300ms --warmup 0s --rate 200 -c 2 --files=false --format json")
	args = append(args, "--event", "at=0s migrate slots=0-499 to=1", "--gate", "lost-writes <= 0")
	code = execute(append(args, "--target", "redis://"+d.Nodes[0].Addr(), "--out", t.TempDir()), &out, &said)
	var record results.Record
	if err := json.Unmarshal(out.Bytes(), &record); err != nil {
		t.Fatalf("exit %d: %v\n%s", code, err, &said)
	}
	return code, record.Notices.Codes(), said.String()
}

func TestQuietKeepsTheWarningOfLostWrites(t *testing.T) {
	code, codes, stderr := migrateQuietly(t, scripted.StartDragonfly(t, 2, 0))
	if code != 0 || strings.Count(stderr, lossOption) != 1 || !slices.Contains(codes, "migration_can_lose_writes") {
		t.Errorf("exit %d with the notices %v; want a gate that passes, and one warning in\n%s", code, codes, stderr)
	}
}

func TestFailedPauseLetsNoGateOnLossesPass(t *testing.T) {
	d := scripted.StartDragonfly(t, 2, 0)
	d.StuckClient = true
	code, codes, stderr := migrateQuietly(t, d)
	sources := d.Nodes[0].Addr() + ", " + d.Nodes[1].Addr() // the second gives the slots back
	if code != exitGate || !strings.Contains(stderr, "may have been lost: "+sources) || !slices.Contains(codes, "handover_not_paused") {
		t.Errorf("exit %d with the notices %v; want a gate that does not pass, and a warning in\n%s", code, codes, stderr)
	}
}

// TestAttachedDragonfly checks two runs on an attached Dragonfly. A run that
// moves slots must leave the replicas as they were. A run must be refused while
// a migration is unfinished, and must print the command that ends the
// migration.
func TestAttachedDragonfly(t *testing.T) {
	testkit.Long(t)
	d := scripted.StartDragonfly(t, 2, 1)
	run := func(args ...string) (code int, text string) {
		var stdout, stderr bytes.Buffer
		all := append([]string{"run", "--target", "redis://" + d.Nodes[0].Addr(), "--out", t.TempDir(), "--keys", "500",
			"--duration", "500ms", "--warmup", "10ms", "--rate", "500", "--connections", "2"}, args...)
		code = execute(all, &stdout, &stderr)
		return code, stdout.String() + stderr.String()
	}
	code, text := run("--migrate", "500", "--details")                                          // enough slots to hold keys of the load
	if code != 0 || !strings.Contains(text, "0 lost") || strings.Count(text, lossOption) != 2 { // beforehand, and in the report
		t.Errorf("exit %d\n%s", code, text)
	}
	if health := d.Health(0); len(health) != 1 {
		t.Errorf("replica health = %v, want exactly one replica", health)
	}
	beginMigration(t, d)
	code, text = run("--migrate", "5", "--allow-data")
	if code == 0 || !strings.Contains(text, "DFLYCLUSTER CONFIG '") {
		t.Errorf("run during an unfinished migration: exit %d; want a refusal that prints DFLYCLUSTER CONFIG\n%s", code, text)
	}
}

// TestRepairOfADragonfly simulates a run that was killed during a migration. It
// checks that repair ends the migration and moves the slots back.
func TestRepairOfADragonfly(t *testing.T) {
	d := scripted.StartDragonfly(t, 2, 0)
	d.StuckClient = true
	d.Put(0, "b", "value") // the key of an application must not stop a repair
	beginMigration(t, d)
	file := rollbacklog.File{Target: "redis://" + d.Nodes[0].Addr(), Changes: &admin.RunChanges{
		Schema: admin.ChangesSchema,
		Slots:  []admin.ChangedSlots{{Ranges: admin.SlotRanges{{First: 0, Last: 9}}, Home: d.Nodes[0].ID, At: d.Nodes[1].ID}},
	}}
	for _, node := range d.Nodes {
		file.Changes.Servers = append(file.Changes.Servers, admin.ServerBefore{ID: node.ID, Addr: node.Addr()})
	}
	path := filepath.Join(t.TempDir(), rollbacklog.FileName)
	if err := rundir.WriteJSON(path, &file); err != nil {
		t.Fatal(err)
	}
	var stdout, stderr bytes.Buffer
	if code := execute([]string{"repair", path}, &stdout, &stderr); code != 0 || !strings.Contains(stderr.String(), lossOption) {
		t.Fatalf("exit %d\n%s", code, &stderr)
	}
	if !strings.Contains(stderr.String(), "may have been lost") {
		t.Errorf("no warning of the failed pauses in\n%s", &stderr)
	}
	n := nodes.New(nodes.Options{Cluster: true}, d.Nodes)
	defer n.Close()
	for i := range d.Nodes {
		topology, err := n.TopologyOf(t.Context(), i)
		if err != nil || topology.Owner(5) != 0 {
			t.Errorf("node %d does not show slot 5 back on its original owner (error: %v)", i, err)
		}
	}
}

// beginMigration starts a migration as another user would, and leaves it
// unfinished: all keys arrive, but the configuration that ends the migration is
// never sent.
func beginMigration(t *testing.T, d *scripted.Dragonfly) {
	t.Helper()
	n := nodes.New(nodes.Options{Cluster: true}, d.Nodes[:2])
	defer n.Close()
	topology, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	config, err := nodes.DflyConfig{Topology: topology, Migrations: []nodes.DflyMigration{
		{From: 0, To: 1, Ranges: []slot.Range{{First: 0, Last: 9}}, Port: d.Nodes[1].Port},
	}}.JSON(slot.DefaultCount)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range []int{1, 0} {
		if _, err := n.Do(t.Context(), node, "DFLYCLUSTER", "CONFIG", config); err != nil {
			t.Fatal(err)
		}
	}
	for range 3 { // the scripted node has sent all keys after three replies
		if _, err := n.Do(t.Context(), 0, "DFLYCLUSTER", "SLOT-MIGRATION-STATUS"); err != nil {
			t.Fatal(err)
		}
	}
}
