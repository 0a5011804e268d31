package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/app/run/agents"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// startAgents starts an agent for each name. It returns the URL to which agents
// and runs connect.
func startAgents(t *testing.T, names ...string) (url string, agents []*loadgenProcess) {
	t.Helper()
	for _, name := range names {
		meet := []string{"--join", url}
		if url == "" {
			meet = []string{"--listen", "127.0.0.1:0"}
		}
		p := start(t, append([]string{"agent", "--name", name}, meet...)...)
		p.reach("agent " + name + " is waiting for runs")
		if url == "" {
			_, url, _ = strings.Cut(strings.SplitN(p.stderr.String(), "\n", 2)[0], "--join ")
		}
		agents = append(agents, p)
	}
	return url, agents
}

// TestAgents checks that two agents send the same requests as a single process,
// and that the run merges their records into one.
func TestAgents(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, agents := startAgents(t, "a", "b")
	shared := start(t, briefly("--join", url, "--agents", "2", "--migrate", "10")...)
	if code := shared.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, shared.stderr.String())
	}
	for _, agent := range agents {
		if err := agent.cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		if code := agent.wait(); code != exitOK {
			t.Errorf("an agent exited with code %d:\n%s", code, agent.stderr.String())
		}
	}
	alone := start(t, briefly("--threads", "2", "--migrate", "10")...)
	if code := alone.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, alone.stderr.String())
	}
	r, one := shared.record(), alone.record()
	if r.Sent == nil || *r.Sent != *one.Sent || r.Sent.Requests != r.Totals.Requests || r.Totals.Errors != 0 {
		t.Errorf("agents sent %+v (total: %d requests); a single process sent %+v", r.Sent, r.Totals.Requests, one.Sent)
	}
	for slot, ops := range one.Skew.Slots {
		if r.Skew.Slots[slot] != ops {
			t.Fatalf("slot %d has %d operations, want %d as with a single process", slot, r.Skew.Slots[slot], ops)
		}
	}
	if a := r.Skew.Accounts; a == nil || !a.Explained || a.ServerOps == 0 {
		t.Errorf("the agents' and servers' operation counts are missing or disagree: %+v", a)
	}
	if i := r.Integrity; i == nil || i.Keys == 0 || i.Lost+i.Doubled+i.Unknown != 0 {
		t.Errorf("integrity = %+v; want keys checked and none lost, doubled or unknown", i)
	}
	var requests int64
	for i, agent := range r.Agents {
		requests += agent.Load.Requests
		if agent.Name != []string{"a", "b"}[i] || agent.Lost != "" || agent.Load.Streams != 32 || agent.ClockErrorMicros <= 0 {
			t.Errorf("unexpected agent entry in the record: %+v", agent)
		}
	}
	if len(r.Agents) != 2 || requests != r.Totals.Requests {
		t.Errorf("%d agents sent %d requests, want 2 agents and %d requests", len(r.Agents), requests, r.Totals.Requests)
	}
}

// TestAgentsOnAttachedCluster checks that agents replay a trace on an attached
// cluster as a single process does, and remove the keys that they wrote.
func TestAgentsOnAttachedCluster(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, _ := startAgents(t, "a", "b")
	_, up := bringUp(t, "--nodes", "2")
	var trace strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&trace, "%d,user:{%d},8,30,1,%s,0\n", i/500, i*i%300, []string{"get", "set"}[i%2])
	}
	file := filepath.Join(t.TempDir(), "trace.csv")
	if err := os.WriteFile(file, []byte(trace.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	shared, target := []string{"--join", url, "--agents", "2"}, []string{"--target", "redis://" + up.Addrs[0]}
	replay := append([]string{"replay", file, "--speed", "0", "--fill", "--format", "json", "--out", "run"}, target...)
	records := make([]*results.Record, 3)
	for i, args := range [][]string{replay, append(replay, shared...), briefly(append(shared, target...)...)} {
		p := start(t, args...)
		if code := p.wait(); code != exitOK {
			t.Fatalf("%v: exit %d:\n%s", args, code, p.stderr.String())
		}
		records[i] = p.record()
		for _, addr := range up.Addrs {
			if keys := clientOf(t, addr).DBSize(t.Context()).Val(); keys != 0 {
				t.Errorf("%v: %d keys are left on %s", args, keys, addr)
			}
		}
	}
	alone, both := records[0], records[1]
	if *alone.Sent != *both.Sent || !reflect.DeepEqual(alone.Replay, both.Replay) || len(both.Agents) != 2 {
		t.Errorf("agents: sent %+v, replay %+v; want the same as a single process: sent %+v, replay %+v", both.Sent, both.Replay, alone.Sent, alone.Replay)
	}
}

// TestAgentsSendMessages checks that messages published by agents all reach the
// process that started the run, and that none is counted as lost.
func TestAgentsSendMessages(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, _ := startAgents(t, "a", "b")
	p := start(t, briefly("--join", url, "--agents", "2", "--migrate", "0", "--keys", "100", "--rate", "500", "-w", "pubsub")...)
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	r := p.record()
	if len(r.Deliveries) == 0 {
		t.Error("no message was received")
	}
	for _, d := range r.Deliveries {
		if d.Published == 0 || d.Delivered != d.Expected || d.Lost == nil || *d.Lost != 0 || d.Extra != 0 || d.Response.Count != d.Delivered {
			t.Errorf("deliveries = %+v; want every message delivered exactly once", d)
		}
	}
}

func TestAgentsSendTheTrialsOfARecording(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, _ := startAgents(t, "a", "b")
	p := start(t, "capacity", "--workload", recordTransactions(t), "--trial", "200ms", "--join", url, "--agents", "2")
	p.lineWith("ops/s  p99") // the result of a trial
}

// lineWith returns what follows a text in the next line of stderr that has it.
func (p *loadgenProcess) lineWith(text string) string {
	p.t.Helper()
	defer time.AfterFunc(testkit.Timeout, func() { _ = p.cmd.Process.Kill() }).Stop()
	for line := range p.phases {
		if _, rest, found := strings.Cut(line, text); found {
			return rest
		}
	}
	p.t.Fatalf("loadgen did not print %q:\n%s", text, p.stderr.String())
	return ""
}

// TestAgentsJoinOverTLS has one agent that starts before the run, and one that is given the
// run's hint. The workload has a file of values.
func TestAgentsJoinOverTLS(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cert, key := testkit.Certificate(t)
	link := []string{"--link-ca", cert, "--link-cert", cert, "--link-key", key}
	plain, _ := startAgents(t, "plain")
	if p := start(t, append([]string{"agent", "--join", plain}, link...)...); p.lineWith("require TLS") == "" || p.wait() == exitOK {
		t.Error("an agent with certificates joined a server without TLS")
	}
	addr := fmt.Sprintf("127.0.0.1:%d", testkit.Port(t))
	start(t, append([]string{"agent", "--join", "nats://" + addr}, link...)...).lineWith("waiting for nats://")
	values := filepath.Join(t.TempDir(), "value")
	mustWrite(t, values, bytes.Repeat([]byte("v"), 3000))
	run := start(t, briefly(append(link, "--listen", addr, "--agents", "2", "--migrate", "0", "--keys", "100", "--ratio", "1:0", "--value-file", values)...)...)
	start(t, strings.Fields(run.lineWith("agents join with: loadgen"))...)
	if code := run.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, run.stderr.String())
	}
	if totals := run.record().Totals; totals.Requests != 2000 || totals.BytesOut/totals.Requests/100 != 30 {
		t.Errorf("%d requests have %d bytes", totals.Requests, totals.BytesOut)
	}
}

// TestLostAgentKeepsItsPast ends the only agent of a run once an interval has arrived.
func TestLostAgentKeepsItsPast(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	run := start(t, "run", "--listen", "127.0.0.1:0", "--rate", "500", "--duration", "1h", "--warmup", "0", "--keys", "100", "--nodes", "1",
		"--format", "json", "--out", "run")
	agent := start(t, strings.Fields(run.lineWith("agents join with: loadgen"))...)
	var streamed int64
	testkit.Until(t, "an interval", func() bool {
		text, _ := os.ReadFile(filepath.Join(run.dir, "run", results.IntervalsFile))
		if r, err := results.ReadIntervals(bytes.NewReader(text)); err == nil {
			streamed = r.Totals.Requests
		}
		return streamed > 0
	})
	if err := agent.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if run.wait() == exitOK {
		t.Error("the run succeeded without its agent")
	}
	r := run.record()
	if r.Counters.NotCompared == "" {
		t.Errorf("the servers are held against an incomplete count: %+v", r.Counters)
	}
	if r.Totals.Requests < streamed || r.Agents[0].Load.Requests != r.Totals.Requests || !slices.Contains(r.Verdict.Codes, "agent_lost") {
		t.Errorf("%d requests after %d were streamed; agents %+v, verdict %+v", r.Totals.Requests, streamed, r.Agents, r.Verdict)
	}
}

func TestInvalidLinkFlagsAreRefused(t *testing.T) {
	t.Setenv(agents.TokenVariable, "")
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"run", "--agents", "2"}, "--listen or --join"},
		{[]string{"run", "--listen", ":4222"}, "a token or client certificates"},
		{[]string{"run", "--join", "nats://192.0.2.1"}, "a token or TLS"},
		{[]string{"run", "--listen", "127.0.0.1:0", "--token", "fifteen-letters"}, "fewer than 16 characters"},
		{[]string{"run", "--join", "http://127.0.0.1"}, "want nats://"},
		{[]string{"run", "--join", "nats://127.0.0.1", "--listen", "127.0.0.1:1"}, "either"},
		{[]string{"run", "--join", "nats://127.0.0.1", "--agents", "9", "--connections", "3"}, "--connections 3"},
		{[]string{"run", "--join", "nats://127.0.0.1", "--agents", "65"}, "1 to 64"},
		{[]string{"run", "--join", "nats://127.0.0.1", "--link-cert", "x"}, "--link-key"},
		{[]string{"agent"}, "either"},
	} {
		var stdout, stderr strings.Builder
		if code := execute(test.args, &stdout, &stderr); code != exitUsage || !strings.Contains(stderr.String(), test.want) {
			t.Errorf("%v: exit %d, %s", test.args, code, stderr.String())
		}
	}
}

func TestAgentsWaitForReplicas(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, _ := startAgents(t, "a", "b")
	_, up := bringUp(t, "--nodes", "3", "--replicas", "1")
	start(t, briefly("--target", "redis://"+up.Addrs[0], "--join", url, "--agents", "2", "--ratio", "1:0", "--keys", "100", "--warmup", "0s",
		"--requests", "200", "--wait-replicas", "1", "--wait-limit", testkit.Timeout.String(), "--timeout", (2*testkit.Timeout).String())...).expectExit(exitOK)
	waits := 0
	for _, addr := range up.Addrs {
		var calls int
		_, after, _ := strings.Cut(clientOf(t, addr).Info(t.Context(), "commandstats").Val(), "cmdstat_wait:calls=")
		_, _ = fmt.Sscanf(after, "%d", &calls) // a replica has no such line
		waits += calls
	}
	if waits < 200 || waits > 310 { // the preload may wait too
		t.Errorf("the servers got %d WAITs for 200 writes", waits)
	}
}
