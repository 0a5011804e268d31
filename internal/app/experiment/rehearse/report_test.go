package rehearse

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/targets"
)

// example returns a report whose key blocks its nodes for 6 s.
func example(timeoutSeconds *float64) *Report {
	feed := BigKey{Key: "feed:global", Slot: 7, Bytes: 410e6, BuiltShare: 1, PauseSeconds: new(6.0), NeededTimeoutSeconds: 20}
	return &Report{
		From: 3, To: 4, MovedSlots: 4096, MovedBytes: 11.2e9, Command: "analyze balance", Source: Source{NodeTimeoutSeconds: timeoutSeconds},
		Methods: []Method{{
			Method: methodKeys, Recommended: true, Seconds: new(990.0), SecondsLow: new(850.0), SecondsHigh: new(1130.0), Verdict: results.Valid,
			PauseSeconds: feed.PauseSeconds, PauseKey: feed.Key, BigKeys: []BigKey{feed}, P99BeforeUS: new(400.0), P99DuringUS: new(5000.0),
		}},
	}
}

func textOf(lines []human.Line) string {
	return strings.Join(lists.Map(lines, func(l human.Line) string { return l.Text + " " + l.Script }), "")
}

func TestAnswerAndRemedy(t *testing.T) {
	const first = "3 → 4 nodes: 14 to 19 minutes key by key, p99 400 µs → 5.00 ms, longest pause 3 s to 12 s"
	for _, c := range []struct {
		timeout *float64
		says    string
		remedy  bool
	}{
		{new(5.0), "feed:global (410 MB) will block its nodes for about 6 s; that is above your node timeout of 5 s, so expect a failover.", true},
		{new(15.0), "about 6 s; at your node timeout of 15 s, analyze balance takes that for a risk", true},
		{new(30.0), "will block its nodes for about 6 s.", false},
		{nil, "needs a node timeout of 20 s, and yours is unknown", false},
	} {
		r := example(c.timeout)
		if answer := textOf(r.answer()); !strings.HasPrefix(answer, first) || !strings.Contains(answer, c.says) {
			t.Errorf("answer %q; want %q and %q", answer, first, c.says)
		}
		lines := r.instructions()
		if strings.Contains(lines[0].Text, "cluster-node-timeout 20000") != c.remedy || lines[len(lines)-1].Script != r.Command {
			t.Errorf("%s: the instructions are %q; want the command last, and a remedy first: %t", c.says, textOf(lines), c.remedy)
		}
	}
}

func TestHeadlineComparesThePlans(t *testing.T) {
	r := example(nil)
	r.Imbalance = 1.25
	r.Uneven = "One tag holds 28.3 %. More words."
	r.EqualShares = &EqualShares{MovedSlots: 9, MovedBytes: 5e6, Imbalance: 1.76}
	s := r.Document().Sections[0]
	const want = "[[this plan 4,096 11.2 GB 1.250* ] [redis-cli 9 5.00 MB 1.760  moves no big key]]"
	if got := fmt.Sprint(s.Table.Rows); got != want || s.Notes[0].Text != "* One tag holds 28.3 %." {
		t.Errorf("got %s and %q", got, s.Notes[0].Text)
	}
}

func TestKeysThatDoNotFit(t *testing.T) {
	r := example(new(30.0))
	for limit, fits := range map[float64]bool{0: true, 1000e6: false, 1100e6: true} { // 950 MB leave less than 10 % of 1 GB
		r.Nodes = []Node{{Name: "a:1", BytesBefore: 600e6, BytesAfter: 900e6, UsedAfter: 950e6, LimitBytes: &limit}}
		if text := textOf(r.obstacles()); strings.Contains(text, "do not fit") == fits {
			t.Errorf("with a maxmemory of %.0f: %q", limit, text)
		}
	}
}

func TestGates(t *testing.T) {
	safe, harmful, doubted := example(new(30.0)), example(new(5.0)), example(new(30.0))
	doubted.doubts.Add(otherProduct.New("another product"))
	for _, c := range []struct {
		r          *Report
		gate, want string
	}{
		{safe, "migration < 20m", gate.Held},
		{safe, "migration < 1h", gate.Held},
		{safe, "migration < 17m", gate.CannotTell},
		{safe, "migration < 14m", gate.Broken},
		{safe, "pause < 13s", gate.Held},
		{safe, "pause < 2s", gate.Broken},
		{safe, "p99 < 4ms", gate.Broken},
		{harmful, "migration < 20m", gate.CannotTell},
		{doubted, "migration < 20m", gate.CannotTell},
		{&Report{}, "p99 < 4ms", gate.CannotTell},
	} {
		gate, err := GateMetrics.Parse(c.gate)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.r.judge(gate); got.Outcome != c.want {
			t.Errorf("%s: %+v; want %s", c.gate, got, c.want)
		}
	}
}

func TestCommandHasNoPassword(t *testing.T) {
	from := &source{url: "rediss://ops:s3cret@127.0.0.1:7000", owners: slot.Even(slot.DefaultCount, []slot.Node{{Host: "127.0.0.1", Port: 7000}})}
	r := &Report{Nodes: []Node{{SlotsAfter: 1}, {New: true}}}
	r.setCommands(from, "/my runs/plan.json", targets.Atomic, []string{"--tls-skip-verify"})
	const want = " balance rediss://127.0.0.1:7000 --apply --strategy atomic --plan '/my runs/plan.json' --user ops --tls-skip-verify"
	if text := textOf(r.instructions()); !strings.HasSuffix(r.Command, want) || strings.Contains(text, "s3cret") || !strings.Contains(text, "REDISCLI_AUTH") {
		t.Errorf("the instructions are %q; want %q, and where the password goes", text, want)
	}
}

func TestReplicasJoinBeforeTheMoves(t *testing.T) {
	from := &source{url: "redis://10.0.0.1:1", owners: slot.Even(slot.DefaultCount, []slot.Node{{Host: "10.0.0.1", Port: 1}})}
	r := &Report{Source: Source{Replicas: new(1)}, Nodes: []Node{
		{SlotsBefore: 4, SlotsAfter: 1}, {SlotsAfter: 1, id: "bare"}, {SlotsAfter: 1, id: "ready", replicas: []slot.Node{{}}}, {SlotsAfter: 1, New: true},
	}}
	r.setCommands(from, "plan.json", targets.KeyByKey, nil)
	want := []string{
		"redis-cli --cluster add-node REPLICA1:PORT 10.0.0.1:1 --cluster-slave --cluster-master-id bare && sleep 5",
		"redis-cli --cluster add-node NEW1:PORT 10.0.0.1:1 && sleep 5",
		`redis-cli --cluster add-node REPLICA2:PORT 10.0.0.1:1 --cluster-slave --cluster-master-id "$(redis-cli -u redis://NEW1:PORT cluster myid)"`,
	}
	if printed := r.instructions()[0].Script; !slices.Equal(r.Before, want) || printed != strings.Join(want, "\n") {
		t.Errorf("the JSON has %q, and the report %q; want %q in both", r.Before, printed, want)
	}
}

func TestDoubtedPlanComesWithItsRemedy(t *testing.T) {
	for _, r := range []*Report{{}, {PlanDoubted: true}, {PlanDoubted: true, PlanRefused: true}} {
		for _, text := range []string{textOf(r.instructions()), strings.Join(r.JSON().(*Report).Remedies, " ")} {
			if strings.Contains(text, "--accept-doubts") != r.PlanDoubted || strings.Contains(text, "will refuse") != r.PlanRefused {
				t.Errorf("doubted %t, refused %t: %q", r.PlanDoubted, r.PlanRefused, text)
			}
		}
	}
}

func TestLeaversGoWithTheirReplicas(t *testing.T) {
	members := []slot.Node{{Host: "10.0.0.10", Port: 1, ID: "a"}, {Host: "10.0.0.9", Port: 1, ID: "b"}, {Host: "10.0.0.9", Port: 2, ID: "c"}}
	from := &source{url: "rediss://10.0.0.9:1", owners: slot.Even(slot.DefaultCount, members)}
	if got := leavers(from.owners); !slices.Equal(got, []int{0, 2, 1}) {
		t.Errorf("the nodes leave in the order %v, want the highest address first", got)
	}
	r := &Report{Nodes: []Node{{Name: "10.0.0.10:1", SlotsBefore: 1, id: "a", replicas: []slot.Node{{ID: "r"}}}, {SlotsAfter: 1}, {SlotsAfter: 1}}}
	r.setCommands(from, "plan.json", targets.KeyByKey, []string{"--user", "ops", "--password-file", "pw", "--tls-ca", "ca.pem"})
	const cli = "redis-cli --tls --user ops --cacert ca.pem --cluster del-node 10.0.0.9:1 "
	if !slices.Equal(r.After, []string{cli + "r", cli + "a"}) || !strings.Contains(textOf(r.instructions()), "REDISCLI_AUTH") {
		t.Errorf("the instructions are %q", textOf(r.instructions()))
	}
	if answer := textOf(r.answer()); !strings.Contains(answer, "empties 10.0.0.10:1") {
		t.Errorf("the answer %q does not name the node that leaves", answer)
	}
}

func TestAtomicMigrationNeedsARecentSource(t *testing.T) {
	for _, c := range []struct {
		product, version, target string
		want                     bool
	}{
		{"valkey", "9.0", "local:valkey", true},
		{"valkey", "8.1", "local:valkey", false},
		{"redis", "7.0.15", "local:redis", false},
		{"redis", "8.10", "local:redis", true},
		{"", "", "", false},
		{"", "", "local:valkey", true},
	} {
		from := &source{Source: Source{Product: c.product, Version: c.version}}
		from.judgeByVersion()
		r := &rehearsal{e: &Experiment{Target: c.target}, from: from, report: &Report{Rehearsal: Setup{Target: c.target}}}
		r.report.Methods = []Method{{Method: methodKeys, Seconds: new(9.0)}, {Method: methodAtomic, Seconds: new(1.0)}}
		if got := r.recommend(false) == targets.Atomic; got != c.want {
			t.Errorf("%+v: atomic is recommended: %t", c, got)
		}
		r.report.Methods = nil
		if got := r.recommend(true) == targets.Atomic; got != (c.want && c.product != "") {
			t.Errorf("%+v: after an interruption, atomic is recommended: %t", c, got)
		}
	}
}

func TestOverloadedRunPredictsNothing(t *testing.T) {
	r := &rehearsal{report: example(nil)}
	r.dropOverloaded(&r.report.Methods[0])
	if answer := textOf(r.report.answer()); strings.Contains(answer, "minutes") || strings.Contains(answer, "block") || !r.report.doubts.Has(overloaded) {
		t.Errorf("answer %q", answer)
	}
}

func TestBacklogIsNoPause(t *testing.T) {
	queued := results.Event{PauseMillis: new(24.0), During: &results.Window{P99US: new(3.8e6), MaxUS: new(4e6)}}
	blocked := results.Event{PauseMillis: new(3900.0), During: queued.During}
	if *pauseOf(&queued) != 0.024 || !hadBacklog(queued) || hadBacklog(blocked) {
		t.Errorf("the pause is %v s; a backlog: %t, and after a long pause: %t", *pauseOf(&queued), hadBacklog(queued), hadBacklog(blocked))
	}
}

func TestOneStallIsNoOverload(t *testing.T) {
	for p50Micros, want := range map[float64]bool{900: false, 210_000: true} {
		if got := isOverloaded(&results.Window{P50US: &p50Micros, P99US: new(430_000.0)}); got != want {
			t.Errorf("p50 %.0f µs, p99 430 ms: overloaded = %v, want %v", p50Micros, got, want)
		}
	}
}
