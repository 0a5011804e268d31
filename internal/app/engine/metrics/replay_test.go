package metrics

import (
	"strings"
	"testing"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/results"
	"slotbench/workloads/replay"
)

func TestSkippedOperationsAreAWarning(t *testing.T) {
	const scripted = "called by a script, which is replayed itself"
	for _, c := range []struct {
		skipped map[string]int64 // of 2000 operations
		facts   []string         // that the warning names
	}{
		{nil, nil},
		{map[string]int64{"pub/sub": 99}, nil},
		{map[string]int64{scripted: 1500}, nil},
		{map[string]int64{scripted: 1000, "pub/sub": 50}, []string{"50", "1000", "pub/sub"}},
		{map[string]int64{"in a database other than 0": 1790, "pub/sub": 10}, []string{"1800", "2000", "in a database other than 0"}},
	} {
		trace := replay.New(replay.Options{})
		trace.Take(replay.Reading{Counts: replay.Counts{Read: 2000, Skipped: c.skipped}})
		_, checks, err := Replay(trace, request.Tally{})
		if err != nil {
			t.Fatal(err)
		}
		checkWarning(t, checks, traceSkipped, c.facts...)
	}
}

func TestMissingScriptsAreExplained(t *testing.T) {
	checkWarning(t, CheckScripts(&results.Totals{ErrorKinds: map[string]int64{"NOSCRIPT": 3}}), traceScriptsMissing, "3")
	checkWarning(t, CheckScripts(&results.Totals{ErrorKinds: map[string]int64{"ERR": 3}}), traceScriptsMissing)
}

// checkWarning expects one notice of a kind that names the facts, or none without facts.
func checkWarning(t *testing.T, got notice.List, kind notice.Kind, facts ...string) {
	t.Helper()
	if len(got) != min(1, len(facts)) {
		t.Fatalf("got %+v for the facts %q", got, facts)
	}
	for _, fact := range facts {
		if !got.Has(kind) || !strings.Contains(got[0].Text, fact) {
			t.Errorf("got %+v, want %s with %q", got, kind.Code, fact)
		}
	}
}

func TestAbortsNeedAWatch(t *testing.T) {
	ops := []results.Operation{{Name: "MULTI", Requests: 9, Misses: 1}, {Name: "WATCH", Requests: 9}}
	if !CheckAborts(ops, nil).Has(traceAborts) || CheckAborts(ops[:1], nil) != nil {
		t.Errorf("with WATCH: %v; without: %v", CheckAborts(ops, nil), CheckAborts(ops[:1], nil))
	}
}

func TestRecordedAbortsAreNoFaultOfTheReplay(t *testing.T) {
	recorded := &replay.Survey{Transactions: 21, Aborted: 7}
	replayed := func(transactions, aborted int64) notice.List {
		return CheckAborts([]results.Operation{{Name: "MULTI", Requests: transactions, Misses: aborted}, {Name: "WATCH"}}, recorded)
	}
	if once, amplified := replayed(21, 7), replayed(63, 21); once != nil || amplified != nil {
		t.Errorf("as recorded: %v; three copies: %v", once, amplified)
	}
	if more := replayed(21, 8); !more.Has(traceAborts) || !strings.Contains(more[0].Text, "the recording has 7 aborted of 21") {
		t.Errorf("with one more abort: %v", more)
	}
}
