package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// lightSteps holds the flags of a light load that lasts until its events have ended.
var lightSteps = []string{"--rate", "200", "--warmup", "0s", "--keys", "2000", "--out", "run", "--timeout", testkit.Timeout.String()}

func withEvents(args []string, events ...string) []string {
	for _, event := range events {
		args = append(args, "--event", event)
	}
	return args
}

func TestSecretOfAProgramStaysInItsLog(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const secret = "plum-4711"
	const event = "at=next+0s exec echo " + secret + "; exit "
	for name, c := range map[string]struct {
		args []string
		exit int
		logs int
	}{
		"a run":        {withEvents([]string{"--nodes", "1", "--details"}, event+"0"), exitOK, 1},
		"a failure":    {withEvents([]string{"--nodes", "1"}, event+"3"), exitFailed, 1},
		"a dry run":    {withEvents([]string{"--nodes", "1", "--dry-run"}, event+"0"), exitOK, 0},
		"a wrong flag": {withEvents([]string{"--vary", "rate=1,2"}, event+"0"), exitUsage, 0},
		"one system's": {[]string{"reference --event '" + event + "0'", "reference --event '" + event + "00'", "--nodes", "1"}, exitOK, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := start(t, slices.Concat(c.args, lightSteps)...)
			p.expectExit(c.exit)
			if screen := p.stdout.String() + p.stderr.String(); strings.Contains(screen, secret) || (name == "a failure" && !strings.Contains(screen, "event-1.log")) {
				t.Errorf("the screen shows:\n%s", screen)
			}
			if _, err := os.Stat(filepath.Join(p.dir, "run")); err != nil && c.logs == 0 {
				return
			}
			logs := 0
			for path, content := range testkit.ReadTree(t, filepath.Join(p.dir, "run")) {
				if filepath.Base(path) == "event-1.log" && content == secret+"\n" {
					logs++
				} else if strings.Contains(path+content, secret) {
					t.Errorf("%s holds the secret", path)
				}
			}
			if logs != c.logs {
				t.Errorf("%d logs hold the output, want %d", logs, c.logs)
			}
		})
	}
}

func TestMistypedProgramIsNotQuoted(t *testing.T) {
	const command = "./drill -a s3cret"
	for want, args := range map[string][]string{
		"value 2 is not a valid event":     {"sweep", "--vary", "event=exec ./drill --nodes a,b -a s3cret"},
		"value 3 is not a valid event":     {"sweep", "--vary", "event=exec ./drill a,add-node,s3cret"},
		"--vary events=exec …: want two":   {"sweep", "--vary", "events=exec " + command},
		`"kill node=1, exec …": "exec" is`: {"run", "--event", "kill node=1, exec " + command},
		`or argument "exec …" for`:         {"run", "exec " + command},
		`"…" is not a flag`:                {"versus", "reference --event exec PASS=s3cret ./drill", "reference"},
		"unknown flag --evnt":              {"versus", `reference --evnt "exec redis-cli -u redis://:s3cret@127.0.0.1 --eval 's3cret, too'"`, "reference"},
	} {
		var stdout, stderr strings.Builder
		code := execute(append(args, "--dry-run"), &stdout, &stderr)
		if said := stderr.String(); code != exitUsage || strings.Contains(said, "s3cret") || !strings.Contains(said, want) {
			t.Errorf("%q exits with %d, and says %s", args, code, said)
		}
	}
}

// TestStepsAfterAResharding lets redis-cli fill an added node, which the plan cannot foresee, and later
// move slots that the run has moved itself.
func TestStepsAfterAResharding(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	reshard := func(from, to, slots int) string {
		return fmt.Sprintf("exec %s --cluster reshard $SLOTBENCH_NODE0 --cluster-from $SLOTBENCH_ID%d --cluster-to $SLOTBENCH_ID%d --cluster-slots %d --cluster-yes",
			peer.CLI(t), from, to, slots)
	}
	args := []string{"local:redis", "--binary", peer.Binary(t), "--files=false", "--format", "json", "--gate", "lost-writes <= 0"}
	p := start(t, withEvents(slices.Concat(args, lightSteps),
		"at=next+1s add-node", reshard(0, 3, 40), "at=next+1s migrate slots=all from=3 to=1", "at=next+0s remove-node node=3", reshard(1, 2, 25))...)
	p.expectExit(exitOK)
	rec := p.record()
	addr := func(node int) string { return rec.Nodes[node].Addr }
	moves := lists.Map(rec.Migrations, func(m results.Migration) string { return fmt.Sprint(m.Slots, " ", m.From, " ", m.To) })
	want := []string{fmt.Sprint("40 ", addr(0), " ", addr(3)), fmt.Sprint("40 ", addr(3), " ", addr(1)), fmt.Sprint("25 ", addr(1), " ", addr(2))}
	if !slices.Equal(moves, want) {
		t.Errorf("the migrations are %q, want %q", moves, want)
	}
	expectOutput(t, "report --details "+filepath.Join(p.dir, "run"), exitOK, `2,000\s+checked\s+keys`) // few of them have moved
	if causes := lists.Map(rec.Events, func(e results.Event) int { return e.CausedBy }); !slices.Equal(causes, []int{0, 0, 2, 0, 0, 0, 6}) {
		t.Errorf("the events have the causes %v", causes)
	}
}

// TestRemovedNodesLoseNoKey resets all former primaries, which still answer, and know of no slot.
func TestRemovedNodesLoseNoKey(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cli := peer.CLI(t)
	remove := "at=next+0s exec successor=$(" + cli + " -p $SLOTBENCH_PORT0 role | sed -n 3p); " +
		"for id in $SLOTBENCH_ID0 $SLOTBENCH_ID1 $SLOTBENCH_ID2; do " + cli + " --cluster del-node 127.0.0.1:$successor $id || exit; done"
	args := []string{"local:redis", "--binary", peer.Binary(t), "--replicas", "1", "--files=false", "--format", "json", "--gate", "lost-writes <= 0"}
	p := start(t, withEvents(slices.Concat(args, lightSteps),
		"at=next+0s failover node=0", "at=next+0s failover node=1", "at=next+0s failover node=2", remove)...)
	p.expectExit(exitOK)
	// A request can reach a node just as it is removed. The exit code shows that the event explains such errors.
	if rec := p.record(); rec.Integrity.Keys != 2000 || rec.Integrity.Lost > 0 {
		t.Errorf("the errors are %v, and the read-back found %+v", rec.Totals.ErrorKinds, rec.Integrity)
	}
}

// TestEndedReplicaExplainsItsReads freezes the replica first, so that reads are surely on their way to it.
func TestEndedReplicaExplainsItsReads(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	end := "at=next+1s exec pid=$(" + peer.CLI(t) + " -p $SLOTBENCH_REPLICA_PORT1 info server | sed -n 's/^process_id:\\([0-9]*\\).*/\\1/p'); " +
		"kill -STOP $pid; sleep 0.2; kill -KILL $pid"
	args := []string{"local:redis", "--binary", peer.Binary(t), "--replicas", "1", "--read-from", "replica", "--files=false", "--format", "json"}
	p := start(t, withEvents(slices.Concat(args, lightSteps), end)...)
	p.expectExit(exitOK)
	if p.record().Totals.Errors == 0 {
		t.Error("no read was lost with the replica")
	}
}

// TestFrozenPrimaryIsTheOnlyOutage lets the healthy nodes answer CLUSTERDOWN before any request to the frozen one fails.
func TestFrozenPrimaryIsTheOnlyOutage(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	refuses := peer.CLI(t) + " -p $SLOTBENCH_PORT1 cluster info | grep -q state:fail"
	freeze := "at=next+1s exec kill -STOP $SLOTBENCH_PID0; until " + refuses + "; do sleep 0.1; done; sleep 1.5; kill -CONT $SLOTBENCH_PID0"
	args := []string{"local:redis", "--binary", peer.Binary(t), "--server-arg", "cluster-node-timeout 2000", "--files=false", "--format", "json"}
	p := start(t, withEvents(slices.Concat(args, lightSteps), freeze)...)
	p.expectExit(exitOK)
	rec := p.record()
	outages := lists.Where(rec.Events, func(e results.Event) bool { return e.Outage != nil })
	if len(outages) != 1 || outages[0].Target != rec.Nodes[0].Addr || outages[0].Outage.Requests != rec.Totals.Errors || rec.Totals.Errors == 0 {
		t.Errorf("with %d errors, the outages are %+v", rec.Totals.Errors, outages)
	}
}

// TestInterruptedProgram starts a process in one step, and is interrupted in the next.
func TestInterruptedProgram(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Start(t)
	server := peer.Dial(t, addr)
	cli := peer.CLI(t) + " -p $SLOTBENCH_PORT0 "
	p := start(t, withEvents(slices.Concat([]string{"redis://" + addr, "--files=false", "--format", "json"}, lightSteps),
		"at=next+0s exec "+cli+"blpop first 0 &", "at=next+0s exec "+cli+"blpop second 0", "exec true")...)
	server.Await("blocked_clients:2", "INFO", "clients")
	if err := p.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	p.wait()
	server.Await("blocked_clients:1", "INFO", "clients")
	server.Text("RPUSH", "first", "x") // which ends the first one, if it still waits
	if left := server.Text("LLEN", "first"); left != "0" {
		t.Error("the process of the first step has ended with loadgen")
	}
	const toDo = "Left to do: finish or undo step 2 (redis-cli), which was interrupted together with its children, except daemons; step 3, which did not run"
	rec := p.record()
	if texts := strings.Join(rec.Notices.Texts(), "\n"); !strings.Contains(texts, toDo) {
		t.Errorf("the notices are:\n%s", texts)
	}
	if slices.Contains(rec.Verdict.Codes, "event_failed") {
		t.Errorf("Ctrl-C counts as a failure of the program: %+v", rec.Verdict)
	}
}

func TestUpgradedNodeServes(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	args := []string{"local:redis", "--binary", peer.Redis7.Binary(t), "--nodes", "1", "--server-arg", "save 3600 1", "--gate", "lost-writes <= 0"}
	p := start(t, withEvents(slices.Concat(args, []string{"--files=false", "--format", "json"}, lightSteps),
		"at=next+1s kill node=0 signal=term for=100ms binary="+peer.Redis8.Binary(t))...)
	p.expectExit(exitOK)
	if e := p.record().Events[0]; !strings.HasPrefix(e.Version, "redis 8.") || e.After == nil || e.After.Requests == 0 {
		t.Errorf("event %+v", e)
	}
}
