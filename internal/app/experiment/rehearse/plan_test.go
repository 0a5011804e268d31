package rehearse

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// evenKeys returns a table of keys of one size, and their requests. Those of the first of three nodes get ten times as many.
func evenKeys(t *testing.T) (path string, requests map[slot.Slot]float64) {
	table := []byte("key,bytes,ops\n")
	requests = map[slot.Slot]float64{}
	for i := range 3000 {
		key := fmt.Appendf(nil, "user:%d", i)
		ops := 10
		if slot.Of(key) <= 5460 {
			ops = 100
		}
		requests[slot.Of(key)] += float64(ops)
		table = fmt.Appendf(table, "%s,1000,%d\n", key, ops)
	}
	path = filepath.Join(t.TempDir(), "keys.csv")
	if err := os.WriteFile(path, table, 0o600); err != nil {
		t.Fatal(err)
	}
	return path, requests
}

// prepared returns a rehearsal before its first run.
func prepared(t *testing.T, e *Experiment) *rehearsal {
	t.Helper()
	from, err := e.readSource(t.Context(), silent{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := e.newRehearsal(t.Context(), &experiment.Runner{Runner: &run.Runner{Progress: silent{}}}, from, nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAPlanByRequestsEvensThemOut(t *testing.T) {
	path, requests := evenKeys(t)
	r := prepared(t, &Experiment{Inputs: []string{path}, From: 3, By: []string{"ops"}})
	after, err := r.planFile().Outcome(r.from.owners)
	if err != nil {
		t.Fatal(err)
	}
	byNode, all := make([]float64, 3), 0.0
	for s, n := range requests {
		byNode[after.Owner(s)] += n
		all += n
	}
	if skew := 3 * slices.Max(byNode) / all; skew > 1.05 || !near(r.report.Imbalance, skew, 1e-6) || r.report.skewName() != "slot skew by ops" {
		t.Errorf("the plan leaves a skew of %.3f, and reports a %s of %.3f", skew, r.report.skewName(), r.report.Imbalance)
	}
	if texts := strings.Join(r.report.ofPlan.Texts(), " "); !strings.Contains(texts, "Memory gets less even") {
		t.Errorf("the notices do not say what happens to the bytes: %q", texts)
	}
	doubted := *r.planFile()
	doubted.Doubts = []string{"A file is old."}
	if !isRefused(r.from, &doubted) {
		t.Error("the command judges a plan with doubts by bytes, which this one makes uneven; want a refusal")
	}
}

// The file names its nodes, and the source does not. The second node only receives slots.
func TestAPlanFileIsRehearsedAsItIs(t *testing.T) {
	path, _ := evenKeys(t)
	before := slot.Even(slot.DefaultCount, []slot.Node{{ID: "a"}, {ID: "b"}, {ID: "c"}})
	before.Nodes = append(before.Nodes, slot.Node{Host: "new", Port: 7000})
	after := before.Clone()
	after.SetRange(slot.Range{First: 0, Last: 99}, 1)
	after.SetRange(slot.Range{First: 16000, Last: 16383}, 3)
	given := rebalance.NewPlan(before, after)
	r := prepared(t, &Experiment{Inputs: []string{path}, From: 3, Plan: given})
	if !slices.Equal(r.moves, slices.Collect(given.Slots())) || r.report.To != 4 || r.report.newNodes() != 1 {
		t.Errorf("%d slots move, to %d nodes of which %d are new; want the file's 484, 4 and 1", len(r.moves), r.report.To, r.report.newNodes())
	}
	if file := r.planFile(); !slices.Equal(file.Moves, given.Moves) || file.Nodes[3].Addr != "new:7000" {
		t.Errorf("the command gets %+v, want %+v", file, given)
	}

	for want, owners := range map[string]*slot.Topology{
		"no slot of the plan is left": after,
		"does not fit the cluster":    slot.Even(slot.DefaultCount, []slot.Node{{ID: "c"}, {ID: "b"}, {ID: "a"}}),
	} {
		if _, err := r.e.planOptions(&source{owners: owners}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// The source has no URL, so the command is taken to scan it as the rehearsal has.
func TestTheSecondReadingCounts(t *testing.T) {
	for keys, want := range map[uint64]float64{balance.MaxRescannedKeys: 6, balance.MaxRescannedKeys + 1: 3} {
		from := Source{Keys: keys, ReadingSeconds: 3}
		r := &rehearsal{e: &Experiment{Plan: &rebalance.Plan{Count: 16384}}, from: &source{Source: from}, report: &Report{Source: from}}
		if r.timeReading(t.Context()); r.report.Source.ReadingSeconds != want {
			t.Errorf("%d keys: the readings take %v s, want %v", keys, r.report.Source.ReadingSeconds, want)
		}
	}
}
