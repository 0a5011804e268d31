package latency

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/app/diagnosis"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
)

// steadyNode returns a node with 100 PINGs of 1 ms, except that the 21st takes slowMillis.
func steadyNode(addr string, slowMillis int64) Node {
	var requests []*request.Request
	for i := range int64(100) {
		requests = append(requests, pingAt(i*100, i*100+1, ""))
	}
	requests[20] = pingAt(2000, 2000+slowMillis, "")
	return nodeOf(addr, requests...)
}

func quietReport() *Report {
	r := newReport("redis://10.0.0.1:7000", 10)
	r.Seconds = 10
	r.Nodes = []Node{steadyNode("10.0.0.1:7000", 2), steadyNode("10.0.0.2:7000", 1)}
	return r
}

// troubledReport has a stall with a cause, a node that fails, one that is down, and a history
// from a server whose clock is decades off.
func troubledReport() *Report {
	r := quietReport()
	r.Nodes = []Node{
		steadyNode("10.0.0.1:7000", 300),
		nodeOf("10.0.0.2:7000", pingAt(0, 1, ""), pingAt(100, 101, "LOADING"), pingAt(900, 901, "LOADING"), pingAt(1000, 1001, "")),
		nodeOf("10.0.0.3:7000", pingAt(0, 1000, "conn-refused")),
	}
	r.Nodes[2].Replica = true
	r.Nodes[0].Connections = new(int64(12))
	r.Nodes[1].Connections = new(int64(4800))
	r.Diagnosis = &results.Diagnosis{
		ThresholdUS: 2000, SlowRequests: 1, StallCount: 1,
		Causes: []results.LatencyCause{{
			Kind: results.CauseCommand, Node: "10.0.0.1:7000", Command: "KEYS", Label: "KEYS", Stalls: 1, LongestMillis: 300, Share: 1, WaitShare: 1,
			Text: "1 stall of 10.0.0.1:7000, 300 ms long, while another client ran KEYS", Remedy: "replace KEYS by SCAN",
		}},
		Stalls: []results.Stall{{Node: "10.0.0.1:7000", AtSeconds: 2, Millis: 300, Cause: results.CauseCommand, Label: "KEYS", Evidence: "SLOWLOG entry 9"}},
		Began:  time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC),
		Accounts: []results.TimeAccount{{
			Node: "10.0.0.1:7000", Seconds: 10, CommandSeconds: new(0.3), OutsideSeconds: new(0.2), NotRunningSeconds: new(9.5), BusySeconds: new(0.5),
			Commands: []results.CommandTime{{Command: "KEYS", Calls: 1, Seconds: 0.3}}, Changes: map[string]int64{"new_clients": 2, "bytes_in": 4000},
		}},
		RuledOut: []string{"forks", "expiry"},
		NotRead:  []string{"LATENCY LATEST: the user may not run it"},
	}
	r.MissingRights = []string{"+latency|latest"}
	r.Before.add("10.0.0.1:7000", inspect.Activity{
		ServerTime: time.Unix(10_000, 0),
		Info:       serverinfo.Parse("total_forks:3\r\nlatest_fork_usec:81000\r\nexpired_keys:12345\r\ncmdstat_hgetall:calls=2,usec=65000\r\n"),
		Events:     []inspect.LatencyEvent{{Name: "fork", Second: 9_940, Millis: 81, LongestMillis: 95}},
		Entries: map[inspect.Source][]inspect.LogEntry{inspect.SourceSlowLog: {
			{Second: 2_800, Amount: 40_000, Command: "HGETALL", Key: "cart:ann"},
			{Second: 9_000, Amount: 12_000, Command: "DEL", Key: "queue:7"},
			{Second: 9_970, Amount: 25_000, Command: "HGETALL", Key: "cart:bob"},
		}},
	}, new(int64(86_400)), false)
	return r
}

func written(t *testing.T, r *Report, format string) string {
	t.Helper()
	r.finish()
	var out strings.Builder
	if err := report.Output(r).Write(&out, format, human.Style{Width: 80}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestGolden(t *testing.T) {
	testkit.Golden(t, "testdata/quiet.txt", written(t, quietReport(), output.Table))
	testkit.Golden(t, "testdata/troubled.txt", written(t, troubledReport(), output.Table))
	testkit.Golden(t, "testdata/troubled.csv", written(t, troubledReport(), output.CSV))
	testkit.Golden(t, "testdata/troubled.json", written(t, troubledReport(), output.JSON))
}

func TestTimelineMarksAStallOnItsOwnNode(t *testing.T) {
	r := troubledReport()
	for i, want := range []string{"KEYS", "LOADING"} {
		if marks := r.timeline(r.Nodes[i], 0).Marks; len(marks) != 1 || marks[0].Name != want {
			t.Errorf("node %d has the marks %+v, want only %s", i, marks, want)
		}
	}
	if page := written(t, r, output.HTML); !strings.Contains(page, "KEYS: 10.0.0.1:7000 stalled for 300 ms") {
		t.Error("the page does not mark the stall")
	}
}

func TestOfManyNodesTheWorstAreListed(t *testing.T) {
	r := quietReport()
	for i := range 100 {
		n := steadyNode(fmt.Sprintf("10.0.1.%d:7000", i), int64(1+i))
		r.Nodes = append(r.Nodes, n)
		r.Diagnosis.Accounts = append(r.Diagnosis.Accounts, results.TimeAccount{Node: n.Addr, Seconds: 10, BusySeconds: new(float64(i) / 100)})
	}
	if text := written(t, r, output.Table); strings.Count(text, "\n") > 40 || strings.Count(text, "10.0.1.99:") != 2 {
		t.Errorf("want a short report with the worst node in both tables:\n%s", text)
	}
	if rows := strings.Count(written(t, r, output.CSVSummary), ":7000,"); rows < len(r.Nodes) {
		t.Errorf("the CSV has %d of %d nodes", rows, len(r.Nodes))
	}
}

func TestWaitForTheFirstReply(t *testing.T) {
	origin := time.Unix(100, 0)
	for name, c := range map[string]struct {
		waited, want time.Duration
		gaveUp       bool
		first        ping
	}{
		"a login":             {waited: 30 * time.Millisecond},
		"a hang":              {waited: 8 * time.Second, want: 8 * time.Second},
		"a hang that goes on": {waited: 3 * time.Second, gaveUp: true, first: ping{tookNanos: 2e9}, want: 5 * time.Second},
		"a node that is down": {waited: 3 * time.Second, gaveUp: true, first: ping{failed: true}},
	} {
		s := server{asked: origin.Add(-c.waited), answered: origin, gaveUp: c.gaveUp, pinger: &pinger{log: pingLog{pings: []ping{c.first, {}}}}}
		if got := s.firstWait(origin); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestGates(t *testing.T) {
	short := quietReport()
	short.Nodes[1] = nodeOf("10.0.0.2:7000", pingAt(0, 1, ""))
	interrupted := quietReport()
	interrupted.Interrupted = true
	late := quietReport()
	late.noteLate(3)
	failing := quietReport()
	failing.Nodes[0].Failed = 1
	stalled := quietReport()
	stalled.Diagnosis.Stalls = []results.Stall{{Millis: 20}, {Millis: 120}}
	frozen := quietReport()
	frozen.Diagnosis.Stalls = []results.Stall{{Millis: 30, EarlierMillis: 130}}
	afterFirstWait := func(wait time.Duration) *Report {
		r := quietReport()
		r.add(&server{pinger: &pinger{log: pingLog{pings: r.Nodes[0].pings}}}, diagnosis.Logged{}, wait, Options{})
		return r
	}
	for _, c := range []struct {
		report     *Report
		gate, want string
	}{
		{quietReport(), "p99 < 1500us", gate.Held},
		{quietReport(), "max < 2ms", gate.Broken},
		{quietReport(), "max <= 2ms", gate.Held},
		{stalled, "max < 100ms", gate.Broken},
		{stalled, "max < 130ms", gate.Held},
		{stalled, "downtime < 100ms", gate.Broken},
		{frozen, "max < 140ms", gate.CannotTell},
		{frozen, "max < 170ms", gate.Held},
		{stalled, "p99 < 1500us", gate.Held},
		{quietReport(), "stalls < 1", gate.Held},
		{quietReport(), "errors <= 0", gate.Held},
		{quietReport(), "errors < 0%", gate.Held},
		{quietReport(), "downtime < 1ms", gate.Held},
		{troubledReport(), "errors < 0.1%", gate.Broken},
		{troubledReport(), "downtime < 100ms", gate.Broken},
		{afterFirstWait(time.Second), "max < 2s", gate.Held},
		{afterFirstWait(8 * time.Second), "max < 2s", gate.Broken},
		{failing, "causes < 1", gate.CannotTell},
		{short, "p50 < 1s", gate.Held},
		{short, "p99 < 1s", gate.CannotTell},
		{late, "max < 1s", gate.CannotTell},
		{interrupted, "max < 1s", gate.CannotTell},
		{troubledReport(), "stalls < 1", gate.Broken},
		{troubledReport(), "causes < 1", gate.Broken},
		{troubledReport(), "errors < 3", gate.Broken},
		{troubledReport(), "max < 500ms", gate.Broken}, // by the outage
		{troubledReport(), "max < 1s", gate.CannotTell},
	} {
		g, err := GateMetrics.Parse(c.gate)
		if g := c.report.judge(g); err != nil || g.Outcome != c.want {
			t.Errorf("%s: %s (%s), %v; want %s", c.gate, g.Outcome, g.Why, err, c.want)
		}
	}
	for _, text := range []string{"", "p99", "p90 < 1ms", "p99 > 1ms", "p99 < 5", "p99 < +5%", "stalls < 1ms", "errors < -1"} {
		if _, err := GateMetrics.Parse(text); err == nil {
			t.Errorf("the gate %q is accepted", text)
		}
	}
}

func TestALargeItemIsNamedWithoutAStall(t *testing.T) {
	for millis, want := range map[int64]bool{14_900: true, 900: false} {
		r := quietReport()
		r.Diagnosis.Accounts = []results.TimeAccount{{Seconds: 15, Changes: map[string]int64{"defragmenting_ms": millis}}}
		if answer := fmt.Sprint(r.answer()); strings.Contains(answer, "defragmenting") != want {
			t.Errorf("%d ms of 15 s: %s", millis, answer)
		}
	}
}
