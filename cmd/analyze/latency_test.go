package main

import (
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/docs"
	"slotbench/internal/app/analyze/latency"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/await"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/imitation"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// latencyOf runs analyze latency for a second, and checks its exit code.
func latencyOf(t *testing.T, wantCode int, args ...string) (r latency.Report) {
	t.Helper()
	code, stdout, stderr := analyze(t, "", append([]string{"latency", "--duration", "1s", "--format", "json"}, args...)...)
	if err := json.Unmarshal([]byte(stdout), &r); err != nil || code != wantCode {
		t.Fatalf("exit %d, want %d; %v:\n%s%s", code, wantCode, err, stderr, stdout)
	}
	return r
}

func TestLatencyOfAClusterWithANodeThatIsDown(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	reference := system.Options{Nodes: 2, Replicas: 1}
	if err := reference.Check(); err != nil {
		t.Fatal(err)
	}
	cluster, err := reference.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close(context.Background()) })
	seed, other := cluster.Access().Addrs[0], cluster.Access().Addrs[1]
	down := testkit.Proxy(t, other, tcpproxy.Options{})
	down.Refuse()
	r := latencyOf(t, gate.ExitBroken, seed, "--map", other+"="+down.Addr(), "--gate", "max < 600s")
	if len(r.Nodes) != 4 {
		t.Fatalf("nodes = %+v, want 4", r.Nodes)
	}
	for i, n := range r.Nodes {
		if n.Answered() == (n.Addr == down.Addr()) || n.Pings != 10 || n.Replica != (i >= 2) {
			t.Errorf("node %d: %+v", i, n)
		}
	}
	if g := r.Gates[0]; g.Outcome != gate.CannotTell || !strings.Contains(g.Why, down.Addr()+" answered no PING") {
		t.Errorf("gate = %+v", g)
	}
}

func TestLatencyOnlyReadsAndShowsNoValue(t *testing.T) {
	t.Parallel()
	addr := peer.Start(t, "--slowlog-log-slower-than", "0")
	s := dialServer(t, addr)
	for _, keyNames := range []bool{false, true} {
		s.Text("SET", "cart:ann", "4111-secret")
		s.Text("EVAL", "return 'secret'", "0", "secret")
		s.Text("CONFIG", "RESETSTAT")
		ctx := await.Patiently(t.Context(), testkit.Timeout)
		r, err := latency.Measure(ctx, latency.Options{Cluster: inspect.Cluster{URL: s.url}, Duration: time.Second / 5, Rate: 50, KeyNames: keyNames})
		if err != nil {
			t.Fatal(err)
		}
		for _, format := range output.WithTables("slow-log-before") {
			var out strings.Builder
			r.Before.SlowLog = slices.DeleteFunc(r.Before.SlowLog, func(c latency.SlowCommand) bool { return c.Command != "SET" && c.Command != "EVAL" })
			if err := report.Output(r).Write(&out, format, human.Style{}); err != nil {
				t.Fatal(err)
			}
			text := out.String()
			hasKeys := format != output.CSV && format != output.CSVSummary
			if strings.Contains(text, "secret") || strings.Contains(text, "cart:ann") != (hasKeys && keyNames) || strings.Contains(text, "cart:") != hasKeys {
				t.Errorf("%s, with key names %v:\n%s", format, keyNames, text)
			}
		}
	}
	reads := []string{"config|resetstat", "hello", "ping", "info", "time", "cluster|nodes", "config|get", "slowlog|get", "latency|latest", "commandlog|get"}
	for _, m := range regexp.MustCompile(`cmdstat_(.*?):`).FindAllStringSubmatch(s.Text("INFO", "commandstats"), -1) {
		if !slices.Contains(reads, m[1]) {
			t.Errorf("the server has run %s", m[1])
		}
	}
}

func TestLatencyWithoutAnyRight(t *testing.T) {
	t.Parallel()
	addr := peer.Start(t)
	dialServer(t, addr).Text("ACL", "SETUSER", "nobody", "on", ">word", "-@all")
	r := latencyOf(t, exitOK, "redis://nobody:word@"+addr)
	if got := strings.Join(r.MissingRights, " "); got != "+ping +info +slowlog|get +latency|latest +time" || r.Nodes[0].Failed > 0 {
		t.Errorf("missing rights %q; node %+v", got, r.Nodes[0])
	}
	if code, _, stderr := analyze(t, "", "latency", "redis://nobody:wrong@"+addr); code != exitFailed || !strings.Contains(stderr, "password is wrong") {
		t.Errorf("with a wrong password: exit %d: %s", code, stderr)
	}
}

func TestLatencyOfManagedServices(t *testing.T) {
	t.Parallel()
	for name, service := range map[string]imitation.Service{"Upstash": imitation.Upstash, "old Envoy": imitation.OldEnvoy} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := latencyOf(t, exitOK, service.Start(t, peer.Start(t)))
			if len(r.Nodes) != 1 || len(r.Diagnosis.NotRead) == 0 || len(r.MissingRights) > 0 || slices.Contains(r.Diagnosis.RuledOut, "forks") {
				t.Errorf("nodes %+v, diagnosis %+v, missing rights %q", r.Nodes, r.Diagnosis, r.MissingRights)
			}
		})
	}
}

func TestLatencyOfABusyServer(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Start(t, "--busy-reply-threshold", "1")
	other := dialServer(t, addr)
	dialServer(t, addr).Send([]string{"EVAL", "while true do end", "0"})
	other.Await("BUSY", "PING")
	r := latencyOf(t, exitFailed, addr)
	if n := r.Nodes[0]; n.Answered() || n.MinUS != nil || !slices.Contains(n.Outages[0].Errors, "BUSY") {
		t.Errorf("node = %+v", n)
	}
}

func TestLatencyAfterAnInterrupt(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	cluster := inspect.Cluster{URL: "redis://" + peer.Start(t)}
	r, err := latency.Measure(ctx, latency.Options{Cluster: cluster, Duration: latency.MaxDuration, Rate: 1, Began: func(int) { interrupt() }})
	if err != nil || !r.Interrupted || r.Seconds >= latency.MaxDuration.Seconds() || len(r.Document().Sections) == 0 {
		t.Errorf("report %+v, error %v", r, err)
	}
}

func TestLatencyGatesInTheManual(t *testing.T) {
	gates := 0
	for _, page := range docs.Pages() {
		for _, m := range regexp.MustCompile(`analyze latency .*--gate '([^']+)'`).FindAllStringSubmatch(page.Text, -1) {
			gates++
			if _, err := latency.GateMetrics.Parse(m[1]); err != nil {
				t.Errorf("%s: %s: %v", page.Name, m[1], err)
			}
		}
	}
	if gates == 0 {
		t.Error("the manual has no example")
	}
}

func TestLatencyHasSeriesAndConnections(t *testing.T) {
	t.Parallel()
	addr := peer.Start(t)
	const idle, analyzeAtMost = 20, 5
	for range idle {
		dialServer(t, addr).Text("PING")
	}
	ctx := await.Patiently(t.Context(), testkit.Timeout)
	r, err := latency.Measure(ctx, latency.Options{Cluster: inspect.Cluster{URL: "redis://" + addr}, Duration: time.Second, Rate: 10})
	if err != nil {
		t.Fatal(err)
	}
	if got := *r.Nodes[0].Connections; got <= idle || got > idle+analyzeAtMost {
		t.Errorf("%d connections, want %d and those of analyze", got, idle)
	}
	if pictures := r.Document().Section("node-series").Pictures; len(pictures) != 4 {
		t.Errorf("%d charts of %+v, want CPU, commands, memory and keys", len(pictures), r.NodeSeries)
	}
}
