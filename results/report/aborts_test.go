package report

import (
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

func transactionOutcomes(committed, aborted int64) []results.OutcomeCount {
	return []results.OutcomeCount{
		{Operation: "MULTI", Name: "committed", Count: committed},
		{Operation: "MULTI", Name: "aborted", Count: aborted},
	}
}

// reshardedCheckouts returns a run whose transactions were aborted in 2 % of the cases before a
// migration, in 30 % during it, and in 4.8 % in all. Each iteration took the servers 250 µs.
func reshardedCheckouts() *results.Record {
	return &results.Record{
		Name:  "shop",
		Nodes: []results.Node{{CPUSeconds: new(0.1)}, {CPUSeconds: new(0.15)}},
		Totals: results.Totals{
			Requests: 5000, Succeeded: 5000, Seconds: 10, OpsPerSec: 500, Outcomes: transactionOutcomes(952, 48),
			Iterations: &results.Iterations{Dispersion: 1, All: results.Iteration{Completed: 1000, Steps: 3000, PerSec: 100, HeldSeconds: 20}},
		},
		Migrations: []results.Migration{{AtSeconds: 5, Seconds: 1, Slots: 100}},
		Events: []results.Event{{
			AtSeconds: 5, Kind: "migrate", Outcome: results.EventDone,
			Before: &results.Window{Outcomes: transactionOutcomes(490, 10)},
			During: &results.Window{Outcomes: transactionOutcomes(70, 30)},
		}},
	}
}

func TestARunShowsItsAbortsAndItsCPUPerIteration(t *testing.T) {
	h := runHeadline(reshardedCheckouts())
	var text strings.Builder
	if err := (&human.Document{Sections: append(h.sections(0, 0), h.outcomesSection())}).Terminal(&text, human.Style{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`CPU per iteration +250 µs +of the servers, with the commands beside the iterations`,
		`aborted +4.8 % +48 of 1,000 transactions`,
		`aborted in migration +30.0 % +30 of 100 transactions; before: 2.0 %`,
		`before +in migration\n.*\n MULTI +aborted .* 2.0 % +30.0 %`,
	} {
		if !regexp.MustCompile(want).MatchString(text.String()) {
			t.Errorf("want %q in\n%s", want, &text)
		}
	}
}

func TestGatesOnAbortsInAMigration(t *testing.T) {
	observed := func(rec *results.Record) { rec.Events[0].During.Outcomes = nil }
	for name, test := range map[string]struct {
		gate   string
		change func(*results.Record)
		want   string
	}{
		"the whole run": {"outcome.aborted < 10%", func(*results.Record) {}, gate.Held},
		"too many":      {"during.outcome.aborted < 29%", func(*results.Record) {}, gate.Broken},
		"few enough":    {"during.outcome.aborted.share < 31%", func(*results.Record) {}, gate.Held},
		"not recorded":  {"during.outcome.aborted < 31%", observed, gate.CannotTell},
		"no transaction": {"during.outcome.aborted < 31%", func(rec *results.Record) {
			rec.Events[0].During.Outcomes = transactionOutcomes(0, 0)
		}, gate.CannotTell},
		"moved by a program": {"during.outcome.aborted < 31%", func(rec *results.Record) {
			observed(rec)
			rec.Events[0].CausedBy = 2
			rec.Events = append(rec.Events, results.Event{Kind: "exec", During: &results.Window{Outcomes: transactionOutcomes(1, 1)}})
		}, gate.Broken},
	} {
		rec := reshardedCheckouts()
		test.change(rec)
		gates, err := compare.ParseGates([]string{test.gate})
		if err != nil {
			t.Fatal(err)
		}
		if got := compare.JudgeRun(gates, rec)[0]; got.Outcome != test.want {
			t.Errorf("%s: %s: %s", name, got.Outcome, got.Why)
		}
	}
}

func TestFewerAbortsAreBetter(t *testing.T) {
	for name, higher := range map[string]bool{"outcome.aborted": false, assess.AbortShareDuring: false, "outcome.committed": true} {
		if assess.Named(name).Higher != higher {
			t.Errorf("%s: higher is better: %t", name, !higher)
		}
	}
}

func TestAGateLimitsTheAbortsOfOneCommand(t *testing.T) {
	rec := reshardedCheckouts()
	rec.Operations = []results.Operation{{Name: "MULTI", Requests: 1000}, {Name: "refund", Requests: 10}}
	rec.Totals.Outcomes = append(rec.Totals.Outcomes,
		results.OutcomeCount{Operation: "refund", Name: "committed", Count: 5}, results.OutcomeCount{Operation: "refund", Name: "aborted", Count: 5})
	for text, want := range map[string]float64{"MULTI: outcome.aborted < 10%": 0.048, "refund: outcome.aborted < 10%": 0.5} {
		g, err := compare.ParseGate(text)
		if err != nil {
			t.Fatal(err)
		}
		if r := compare.JudgeRun([]compare.Gate{g}, rec)[0]; r.Value == nil || *r.Value != want {
			t.Errorf("%s: %+v, want a share of %g", text, r, want)
		}
	}
}
