package assess

import (
	"slices"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

func TestAJobThatWasNotDoneFails(t *testing.T) {
	vanish := func(r *results.Record) {
		r.Counters = &results.Counters{Findings: []results.Finding{{Figure: results.FigureKeys, Outcome: results.Disagrees, Text: "keys are missing"}}}
	}
	loseMessages := func(r *results.Record) { r.Deliveries = []results.Delivery{{Expected: 100, Lost: new(int64(25))}} }
	missStep := func(r *results.Record) {
		r.Events = []results.Event{{Text: "exec drill", Outcome: results.EventNotReached}}
	}
	migrate := func(subscribe string, reconnects int64) func(*results.Record) {
		return func(r *results.Record) {
			r.Events = []results.Event{{Kind: "migrate", Outcome: results.EventDone}}
			r.Deliveries[0].Command = subscribe
			r.Deliveries[0].Reconnects = reconnects
		}
	}
	for name, c := range map[string]struct {
		plant, beside func(*results.Record)
		code          string // of the verdict ERRORS; "": it has another
	}{
		"the run's keys vanish":                              {vanish, func(r *results.Record) { r.Counters.OwnKeysVanished = true }, "keys_vanished"},
		"anybody's keys vanish":                              {vanish, nil, ""},
		"messages are lost":                                  {loseMessages, nil, "messages_lost"},
		"an event loses messages":                            {loseMessages, func(r *results.Record) { r.Events = []results.Event{killed(0)} }, ""},
		"a channel without a slot loses them in a migration": {loseMessages, migrate("SUBSCRIBE", 0), "messages_lost"},
		"a sharded channel does":                             {loseMessages, migrate("SSUBSCRIBE", 0), ""},
		"its subscriber was disconnected too":                {loseMessages, migrate("SSUBSCRIBE", 1), "messages_lost"},
		"Ctrl-C cuts messages off":                           {loseMessages, func(r *results.Record) { r.Partial = "interrupted" }, ""},
		"a step is not reached":                              {missStep, nil, "event_not_reached"},
		"Ctrl-C comes before the step":                       {missStep, func(r *results.Record) { r.Partial = "interrupted" }, ""},
		"an older run has succeeded":                         {missStep, func(r *results.Record) { r.Verdict.Status = results.Valid }, ""},
	} {
		rec := goodRecord()
		c.plant(rec)
		if c.beside != nil {
			c.beside(rec)
		}
		verdict := Run(rec).Verdict
		hasFailed := verdict.Status == results.Errors
		if hasFailed != (c.code != "") || (hasFailed && !slices.Contains(verdict.Codes, c.code)) {
			t.Errorf("%s: %s %v, want ERRORS for %q", name, verdict.Status, verdict.Codes, c.code)
		}
	}
}

func TestAGateOnLostMessagesLetsTheFiguresStand(t *testing.T) {
	for outcome, stands := range map[string]bool{gate.Held: true, gate.Broken: false} {
		rec := goodRecord()
		rec.Deliveries = []results.Delivery{{Expected: 100, Lost: new(int64(25))}}
		rec.Gates = []gate.Result{{Gate: "lost < 30%", Metric: "lost", Outcome: outcome}}
		if p99 := Run(rec).Figure("p99"); (p99.High == p99.Value) != stands {
			t.Errorf("%s: the p99 is %+v", outcome, p99.Range)
		}
	}
}

func TestUnsentRequestsFailOnlyAJobWithItsOwnRate(t *testing.T) {
	outageOf := func(seconds float64, unfinished bool) func(*results.Record) {
		return func(r *results.Record) {
			r.Events = []results.Event{{Unavailable: &seconds, Outage: &results.Outage{Unfinished: unfinished}}}
		}
	}
	for name, c := range map[string]struct {
		change func(*results.Record)
		want   int64
	}{
		"the user's rate":    {func(*results.Record) {}, 500},
		"half of the peak":   {func(r *results.Record) { r.Probe = &results.Phase{OpsPerSec: 20_000} }, 0},
		"that of the pilots": {func(r *results.Record) { r.Config.RateChosen = true }, 0},
		"a preset's":         {func(r *results.Record) { r.Config.RateOfPreset = true }, 0},
		"a given phase beside a share of the peak": {func(r *results.Record) {
			r.Probe = &results.Phase{OpsPerSec: 20_000}
			r.Phases = []results.MeasuredPhase{
				{OfPeak: true, Totals: results.Totals{ErrorKinds: map[string]int64{"unsent": 200}}},
				{Totals: results.Totals{ErrorKinds: map[string]int64{"unsent": 300}}},
			}
		}, 300},
		"an outage": {outageOf(0.1, false), 0},
		"an outage that is too short to explain them": {outageOf(0.01, false), 500},
		"an outage that has not ended":                {outageOf(0.01, true), 0},
	} {
		rec := goodRecord()
		rec.Totals.Errors = 500
		rec.Totals.ErrorKinds = map[string]int64{"unsent": 500}
		c.change(rec)
		if got := UnsentAtGivenRate(rec); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
