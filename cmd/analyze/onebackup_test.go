package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/diff"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/testkit"
)

// pasted returns the arguments of the commands that some warnings suggest, as a shell would pass them.
func pasted(t *testing.T, warnings notice.List) (commands [][]string) {
	for _, command := range regexp.MustCompile("`analyze ([^`]*)`").FindAllStringSubmatch(fmt.Sprint(warnings.Texts()), -1) {
		out, err := exec.Command("/bin/sh", "-c", `printf '%s\n' `+command[1]).Output()
		if err != nil {
			t.Fatal(err)
		}
		commands = append(commands, strings.Split(strings.TrimSpace(string(out)), "\n"))
	}
	return commands
}

func TestTheWarningHasTheCommandForTheOtherReading(t *testing.T) {
	testkit.Long(t)
	users := numbered("user:%d", 900, 10)
	later := func(keys []stored) string { return rdbOf(keys, "ctime", fmt.Sprint(dumpedAt+5)) }
	earlier := writeFile(t, "old.rdb", rdbOf(users[:100], "ctime", fmt.Sprint(dumpedAt-86400)))
	for name, c := range map[string]struct {
		files tree
		want  []uint64 // the keys that are read, and then those of each command
	}{
		"clusters": {tree{
			"prod-1.rdb": rdbOf(shard(users, 0, 2)), "prod-2.rdb": later(shard(users, 1, 2)),
			"test-1.rdb": later(shard(users[:800], 0, 2)), "test-2.rdb": rdbOf(shard(users[:800], 1, 2)),
		}, []uint64{900, 800}},
		"tenants":       {tree{"a's/dump.rdb": rdbOf(users), "b, c/dump.rdb": later(users[:800])}, []uint64{800, 900, 1700}},
		"a data folder": {tree{"dump.rdb": rdbOf(users), "appendonly.aof": appendOnly("SELECT 0", "SET user:1 x")}, []uint64{900, 1}},
	} {
		tarred, _ := c.files.archives(rand.New(rand.NewPCG(1, 0)))
		for _, input := range []string{c.files.folder(t), writeFile(t, "backup.tar", tarred)} {
			for command, read := range map[string]func(args []string) (uint64, notice.List){
				"keys": func(args []string) (uint64, notice.List) {
					r := keysReport(t, "", args...)
					return r.Keys, r.Notices
				},
				"diff": func(args []string) (uint64, notice.List) {
					var r diff.Report
					if err := json.Unmarshal([]byte(expect(t, append([]string{"diff", "--format", "json"}, args...))), &r); err != nil {
						t.Fatal(err)
					}
					return r.New.Keys, r.Notices
				},
			} {
				keys, notices := read(map[string][]string{"keys": {input}, "diff": {earlier, input, "--interval", "1d"}}[command])
				got := []uint64{keys}
				for _, args := range pasted(t, notices.Of(backupfiles.Ambiguous)) {
					keys, _ := read(args[1:])
					got = append(got, keys)
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("%s of %s in %s: %v keys, want %v: %q", command, name, input, got, c.want, notices.Serious().Texts())
				}
			}
		}
	}
}

func TestASuggestedCommandHasNoSecret(t *testing.T) {
	users := numbered("user:%d", 900, 10)
	folder := tree{"a.rdb": rdbOf(users), "b.rdb": rdbOf(users[1:])}.folder(t)
	if _, _, stderr := analyze(t, "", "anonymize", folder, "--secret", "sesame"); strings.Contains(stderr, "sesame") || !strings.Contains(stderr, "2 backups") {
		t.Errorf("want a warning without the secret, got %s", stderr)
	}
}

func TestListsAndRowsKeepTheirNodes(t *testing.T) {
	testkit.Long(t)
	c, scans := newSavedCluster(3), tree{"README": "scanned at night\n"}
	for i, keys := range c.keys {
		scans[fmt.Sprint("node", i, ".txt")] = strings.Join(lists.Map(keys, func(k stored) string { return k.name }), "\n") + "\n"
	}
	backup := c.save("redis-cli", -1).folder(t)
	rows := writeFile(t, "keys.csv", expect(t, []string{"dump", backup}))
	want := keysReport(t, "", backup)
	for _, input := range []string{scans.folder(t), rows} {
		r := keysReport(t, "", input)
		if r.Assumed || len(r.Nodes) != len(want.Nodes) || r.Skew.Keys.MaxOverMean != want.Skew.Keys.MaxOverMean {
			t.Errorf("%s: %d nodes with skew %g, want %d with %g", input, len(r.Nodes), r.Skew.Keys.MaxOverMean, len(want.Nodes), want.Skew.Keys.MaxOverMean)
		}
	}
	expect(t, []string{"keys", rows, "--format", "csv-nodes"}, "127.0.0.1:7001")
	if r := keysReport(t, "", backup, scans.folder(t)); r.Keys != want.Keys || len(r.Notices.Of(backupfiles.Ambiguous)) != 1 {
		t.Errorf("a folder of texts next to a backup: %d keys with %q, want %d", r.Keys, r.Notices.Serious().Texts(), want.Keys)
	}
}

func appendOnly(lines ...string) string {
	var text strings.Builder
	for _, line := range lines {
		words := strings.Fields(line)
		fmt.Fprintf(&text, "*%d\r\n", len(words))
		for _, word := range words {
			fmt.Fprintf(&text, "$%d\r\n%s\r\n", len(word), word)
		}
	}
	return text.String()
}

func TestAPrimaryThatHasTrimmedSlotsIsANode(t *testing.T) {
	users, files := numbered("user:%d", 900, 10), tree{}
	for node, base := range [][]stored{users, shard(users, 1, 2)} {
		stem := fmt.Sprint(node, "/appendonlydir/appendonly.aof")
		files[stem+".manifest"] = "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n"
		files[stem+".1.base.rdb"] = rdbOf(base)
		files[stem+".1.incr.aof"] = appendOnly("SELECT 0", []string{"TRIMSLOTS RANGES 1 8192 16383", "DEL none"}[node])
	}
	if r := keysReport(t, "", files.folder(t)); r.Keys != 900 || r.Assumed || len(r.Nodes) != 2 || len(r.Notices.Serious()) > 0 {
		t.Errorf("%d keys on %d nodes with %q, want 900 on 2", r.Keys, len(r.Nodes), r.Notices.Serious().Texts())
	}
}

func TestLoggedChangesAreOperationsOnlyOnRequest(t *testing.T) {
	log := writeFile(t, "appendonly.aof", appendOnly("SELECT 0", "SET a 1", "SET a 2", "SET b 1"))
	if r := keysReport(t, "", log); r.Keys != 2 || r.HasOps {
		t.Errorf("%d keys and %d operations, want 2 and none", r.Keys, r.Ops)
	}
	for _, command := range []string{"keys", "top", "templates", "plan"} {
		_, stdout, stderr := analyze(t, "", command, log, "--by", "ops", "--format", "json")
		if !strings.Contains(stdout, "different_times") {
			t.Errorf("%s --by ops does not warn: %s", command, stderr)
		}
	}
	if r := keysReport(t, "", log, evenReads(t, 10, 50), "--by", "ops"); r.Ops != 50 {
		t.Errorf("%d operations, want the 50 of the MONITOR log", r.Ops)
	}
}

func TestAnExportOfValkeyInTheFormatOfRedis(t *testing.T) {
	dump := "REDIS0011\xfa\x0avalkey-ver\x059.1.0\xfe\x00\x00\x01a\x01b\xff" + strings.Repeat("\x00", 8)
	expect(t, []string{"keys", writeFile(t, "export.rdb", dump)}, "RDB file of Valkey 9.1.0, format 11")
}
