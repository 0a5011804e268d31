package capacity

import (
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
)

// checkouts returns a search for iterations of three requests, of which 4 % were aborted at the capacity.
func checkouts(name string) Record {
	s := planted(name, 900)
	s.Objective = "outcome.aborted<5%"
	s.During = nil
	s.Curve = nil
	s.Trials = []results.CapacityTrial{{
		RatePerSec: 900, Passed: true, Requests: 1200, Iterations: &results.Latency{Count: 400},
		Outcomes: []results.OutcomeCount{{Operation: "MULTI", Name: "committed", Count: 384}, {Operation: "MULTI", Name: "aborted", Count: 16}},
	}}
	return s
}

// shown stores a report, reads it back, and returns it in a format.
func shown(t *testing.T, format string, systems ...Record) string {
	t.Helper()
	kept := &Report{Systems: systems, several: len(systems) > 1, dir: t.TempDir()}
	if err := kept.keep(nil); err != nil {
		t.Fatal(err)
	}
	found, err := Reader.Read(kept.dir)
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	if err := found.Output().Write(&text, format, human.Style{}); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

func TestEachFormatHasTheCapacityInIterations(t *testing.T) {
	a, b := checkouts("a"), checkouts("b")
	a.SetIterationShare(0.5)
	b.SetIterationShare(0.25)
	for format, want := range map[string]string{
		output.Table:  `(?s)450 iterations a second\n +aborted +4.0 %.*225 iterations a second.*p99 against load`,
		"markdown":    `(?s)450 iterations a second.*225 iterations a second`,
		"json":        `"iterations_per_sec": ?450`,
		"csv-summary": `capacity_iterations_per_s,.*\n.*,450,.*\n.*,225,`,
		"csv-points":  `target_rate_iterations_per_s,outcome_aborted_share.*\n.*,450,0.04`,
	} {
		if got := shown(t, format, a, b); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s lacks %q:\n%s", format, want, got)
		}
	}
}

func TestAnOlderFileHasItsIterationsFromItsTrials(t *testing.T) {
	if got := shown(t, output.Table, checkouts("a")); !strings.Contains(got, "300 iterations a second") {
		t.Errorf("got:\n%s", got)
	}
}

func TestHeldConnectionsAreNamedAsTheLimit(t *testing.T) {
	s := checkouts("a")
	s.Idle.LimitedBy = results.LimitedByConnections
	s.Trials = append(s.Trials, results.CapacityTrial{RatePerSec: 1000, HeldConnections: true})
	if got := s.ownNotices().Of(limitedByConnections); len(got) != 1 || !strings.HasSuffix(got[0].Text, "raise --connections") {
		t.Errorf("got %v", got)
	}
}

func TestAnOverloadFarAboveTheLimitOfAnOutcomeIsNoFaultOfLoadgen(t *testing.T) {
	s := checkouts("a")
	s.Idle.LimitedBy = results.LimitedByOutcomes
	s.Trials = append(s.Trials, results.CapacityTrial{RatePerSec: 30_000, ClientBehind: true}, results.CapacityTrial{RatePerSec: 1000, MissedOutcome: true})
	if got := s.ownNotices(); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}
