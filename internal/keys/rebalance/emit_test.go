package rebalance

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

func emitted(t *testing.T, name, addr string) (string, error) {
	t.Helper()
	before := slot.Even(slot.DefaultCount, make([]slot.Node, 2))
	after := before.Clone()
	for _, s := range []slot.Slot{0, 1, 7, 9000} {
		after.SetOwner(s, 1-after.Owner(s))
	}
	p := NewPlan(before, after)
	p.Nodes[0].Addr, p.Nodes[1].Addr = addr, "10.0.0.2:6379"
	var text strings.Builder
	err := Emitters[name](&text, p, before)
	return text.String(), err
}

// TestScriptsAreShell checks that a shell can parse every script, and that every
// emitter has a name.
func TestScriptsAreShell(t *testing.T) {
	if len(EmitNames()) != len(Emitters) {
		t.Fatalf("EmitNames = %v, want %d names", EmitNames(), len(Emitters))
	}
	for _, name := range EmitNames() {
		text, err := emitted(t, name, "[::1]:6379")
		if err != nil || text == "" {
			t.Fatalf("%s: %v", name, err)
		}
		if name == "plan" {
			continue
		}
		check := exec.Command("sh", "-n")
		check.Stdin = strings.NewReader(text)
		if output, err := check.CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", name, err, output)
		}
	}
}

// TestScriptsRefuseOddAddresses checks that a script is emitted only for
// addresses that need no shell quoting.
func TestScriptsRefuseOddAddresses(t *testing.T) {
	for _, addr := range []string{"", "host", ":1", "$(reboot):6379", "a b:1", "h:1;ls", "h`id`:1"} {
		if text, err := emitted(t, "redis-cli", addr); err == nil || text != "" {
			t.Errorf("address %q was accepted; want an error and no output", addr)
		}
	}
}

// fakeCLI is a shell script that stands in for redis-cli. It simulates two
// nodes, a and b, running servers that are not available in tests. Its replies
// were recorded from Dragonfly 1.40.1 and Redis 8.8. $END is the final state of
// the migrations. $KEYS holds the keys of node b; "!" makes it refuse to list them.
const fakeCLI = `#!/bin/sh
host=$2
shift 5
echo "$host $*" >> "$LOG"
me=a it=b first='0 1], [7, 7' second='9000, 9000'
[ "$host" = 10.0.0.1 ] || { me=b it=a first='9000, 9000' second='0 1], [7, 7'; }
first=$(echo "$first" | sed 's/^0 1/0, 1/') second=$(echo "$second" | sed 's/^0 1/0, 1/')
case "$*" in
"CLUSTER NODES")
	fa=master fb=master; [ $me = a ] && fa=myself,master || fb=myself,master
	sa=0-8191 sb=8192-16383; [ ! -e "$LOG.imported" ] || [ -e "$LOG.reclaimed" ] || sa='2-6 8-8191 9000' sb='0-1 7 8192-8999 9001-16383'
	printf 'a 10.0.0.1:6379@6379 %s - 0 0 0 connected %s\nb 10.0.0.2:6379@6379 %s - 0 0 0 connected %s\n\r\n' $fa "$sa" $fb "$sb" ;;
"CLUSTER SHARDS")
	node() { printf 'id\n%s\nendpoint\n%s\nip\n%s\nport\n6379\nrole\n%s\nreplication-offset\n0\nhealth\n%s\n' "$1" "$2" "$2" "$3" "$4"; }
	printf 'slots\n0\n8191\nnodes\n'; node a 10.0.0.1 master online; node r 10.0.0.3 replica fail
	printf 'slots\n8192\n16383\nnodes\n'; node b 10.0.0.2 master online ;;
"INFO replication")
	[ $me = b ] || printf 'role:master\r\nslave0:ip=10.0.0.3,port=6379,state=online,lag=0\r\nslave1:ip=10.0.0.4,port=6379,state=online,lag=0\r\n' ;;
DBSIZE) if [ $me = a ]; then echo 0; else echo ${KEYS:-} | awk '{ print NF }'; fi ;;
--scan) [ "$KEYS" != '!' ] && printf '%s\n' $KEYS ;;
"CLUSTER MYID") [ "$host" = 10.0.0.4 ] && echo h ;;
"DFLYCLUSTER CONFIG "*migrations*) : > "$LOG.open"; echo OK ;;
"DFLYCLUSTER CONFIG "*) echo OK ;;
"DFLYCLUSTER SLOT-MIGRATION-STATUS")
	[ ! -e "$LOG.open" ] || printf 'in\n%s\n%s\n17\n0\n[%s]\nout\n%s\n%s\n17\n%s\n[%s]\n' $it "$END" "$second" $it "$END" "${ERROR:-0}" "$first" ;;
"CLUSTER MIGRATION IMPORT "*) : > "$LOG.imported"; echo 24cf41718b20f7f05901743dffc40bc9b15db339 ;;
"CLUSTER MIGRATION CANCEL ID 24cf41718b20f7f05901743dffc40bc9b15db339") echo 1 ;;
"CLUSTER MIGRATION STATUS ID 24cf41718b20f7f05901743dffc40bc9b15db339")
	state=streaming-buffer
	if [ -e "$LOG.asked" ]; then state=$END; fi
	: > "$LOG.asked"
	printf 'id\n24cf41718b20f7f05901743dffc40bc9b15db339\nslots\n0-1\noperation\nimport\nstate\n%s\nlast_error\nthe reason\nretries\n3\n' "$state" ;;
*) echo "ERR unknown command: $*" ;;
esac
`

// runScript runs a script with fakeCLI in place of redis-cli. It returns the
// output of the script, and the commands that it sent.
func runScript(t *testing.T, text, end string, before func(log string)) (output, asked string, err error) {
	t.Helper()
	dir := t.TempDir()
	cli, log := filepath.Join(dir, "cli"), filepath.Join(dir, "log")
	if err := os.WriteFile(cli, []byte(fakeCLI), 0o755); err != nil {
		t.Fatal(err)
	}
	if before != nil {
		before(log)
	}
	run := exec.Command("sh")
	run.Stdin = strings.NewReader(text)
	run.Env = append(os.Environ(), "CLI="+cli, "LOG="+log, "END="+end, "WAIT=0")
	said, err := run.CombinedOutput()
	sent, _ := os.ReadFile(log)
	return string(said), string(sent), err
}

// TestScriptsWait checks the scripts for servers that are not available in
// tests. They must wait until a migration has ended, and report a failed one.
func TestScriptsWait(t *testing.T) {
	testkit.Long(t)
	for _, test := range []struct {
		emitter, end, said, asked string
		fails                     bool
	}{
		{"migration-import", "completed", "done: 4 slots", "10.0.0.1 CLUSTER MIGRATION IMPORT 9000 9000\n", false},
		{"migration-import", "completed", "done: 4 slots", "10.0.0.2 CLUSTER MIGRATION IMPORT 0 1 7 7\n", false},
		{"migration-import", "failed", "failed: the reason", "10.0.0.2 CLUSTER MIGRATION CANCEL ID 24cf41718b20f7f05901743dffc40bc9b15db339\n" +
			"10.0.0.1 CLUSTER MIGRATION CANCEL ID 24cf41718b20f7f05901743dffc40bc9b15db339\n", true},
		{"migration-import", "canceled", "canceled: the reason", "CLUSTER MIGRATION STATUS", true},
		{"dflycluster", "FINISHED", "done: 4 slots", `10.0.0.2 DFLYCLUSTER CONFIG [` +
			`{"slot_ranges":[{"start":2,"end":6},{"start":8,"end":8191},{"start":9000,"end":9000}],"master":{"id":"a","ip":"10.0.0.1","port":6379},"replicas":[{"id":"r","ip":"10.0.0.3","port":6379,"health":"fail"},{"id":"h","ip":"10.0.0.4","port":6379,"health":"hidden"}]},` +
			`{"slot_ranges":[{"start":0,"end":1},{"start":7,"end":7},{"start":8192,"end":8999},{"start":9001,"end":16383}],"master":{"id":"b","ip":"10.0.0.2","port":6379},"replicas":[]}]` + "\n", false},
		{"dflycluster", "ERROR", "ADMIN_SHIFT", `10.0.0.1 DFLYCLUSTER CONFIG [{"slot_ranges":[{"start":0,"end":8191}],"master":{"id":"a","ip":"10.0.0.1","port":6379},"replicas":[{"id":"r","ip":"10.0.0.3","port":6379,"health":"fail"},{"id":"h","ip":"10.0.0.4","port":6379,"health":"hidden"}]},`, true},
		{"dflycluster", "FATAL", "FATAL", "", true},
	} {
		text, err := emitted(t, test.emitter, "10.0.0.1:6379")
		if err != nil {
			t.Fatal(err)
		}
		said, asked, err := runScript(t, text, test.end, nil)
		if (err != nil) != test.fails || !strings.Contains(said, test.said) || !strings.Contains(asked, test.asked) {
			t.Errorf("%s, %s: %v\n%s\ncommands sent:\n%s", test.emitter, test.end, err, said, asked)
		}
	}
}

func TestDragonflyScriptWarnsOfLostWrites(t *testing.T) {
	testkit.Long(t)
	text, err := emitted(t, "dflycluster", "10.0.0.1:6379")
	if err != nil {
		t.Fatal(err)
	}
	for message, lost := range map[string]bool{"0": false, "Migration finalization time out a : b attempt 1": true} {
		said, _, err := runScript(t, "export ERROR='"+message+"'\n"+text, "FINISHED", nil)
		if err != nil || !strings.Contains(said, "can lose acknowledged writes") || strings.Contains(said, "may have been lost") != lost {
			t.Errorf("with the error %q: %v: %s", message, err, said)
		}
	}
}

func TestDragonflyScriptSparesTheWritesOfAnApplication(t *testing.T) {
	testkit.Long(t)
	text, err := emitted(t, "dflycluster", "10.0.0.1:6379")
	if err != nil {
		t.Fatal(err)
	}
	const own = "slotbench:1:0iin:key:5 {slotbench}:balance chosen:{slotbench}:run"
	for _, test := range []struct {
		keys, arguments string
		moves           bool
	}{
		{keys: own, moves: true},
		{keys: own + " user:1"},
		{keys: "slotbench:mine"},
		{keys: "!"},
		{keys: "user:1", arguments: "--allow-lost-writes", moves: true},
		{arguments: "--dry-run"},
	} {
		said, asked, err := runScript(t, "export KEYS='"+test.keys+"'\nset -- "+test.arguments+"\n"+text, "FINISHED", nil)
		refused := err != nil && strings.Contains(said, "--allow-lost-writes")
		if refused == test.moves || strings.Contains(asked, "DFLYCLUSTER CONFIG") != test.moves {
			t.Errorf("%+v: %v\n%s\ncommands sent:\n%s", test, err, said, asked)
		}
	}
}

// TestScriptComparesTheOwners lets every migration complete, while the slots stay on
// their old nodes.
func TestScriptComparesTheOwners(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	text, err := emitted(t, "migration-import", "10.0.0.1:6379")
	if err != nil {
		t.Fatal(err)
	}
	said, _, err := runScript(t, text, "completed", func(log string) {
		if err := os.WriteFile(log+".reclaimed", nil, 0o600); err != nil {
			t.Fatal(err)
		}
	})
	if err == nil || !strings.Contains(said, "4 slots are not on their new node") {
		t.Errorf("%v: %s", err, said)
	}
}

// TestDragonflyMigrationsThatAreOpen runs a Dragonfly script again after it was
// killed. It must close its own migrations, also beside the keys of an application,
// and must not overwrite the migrations of another program.
func TestDragonflyMigrationsThatAreOpen(t *testing.T) {
	text, err := emitted(t, "dflycluster", "10.0.0.1:6379")
	if err != nil {
		t.Fatal(err)
	}
	open := func(log string) {
		if err := os.WriteFile(log+".open", nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	said, asked, err := runScript(t, "export KEYS=user:1\n"+text, "FINISHED", open)
	if err != nil || !strings.Contains(said, "done: 4 slots") || strings.Contains(asked, `10.0.0.1 DFLYCLUSTER CONFIG [{"slot_ranges":[{"start":0,"end":8191}]`) {
		t.Errorf("the script's own migrations are open: %v\n%s\n%s", err, said, asked)
	}
	said, asked, err = runScript(t, strings.Replace(text, "\n7 7 0 1\n", "\n8 8 0 1\n", 1), "FINISHED", open)
	if err == nil || !strings.Contains(said, "not of this plan") || strings.Contains(asked, "CONFIG") {
		t.Errorf("another program's migrations are open: %v\n%s\n%s", err, said, asked)
	}
}
