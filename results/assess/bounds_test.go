package assess

import (
	"strings"
	"testing"

	"slotbench/results"
)

func TestThePauseCoversAllEventsOrIsABound(t *testing.T) {
	probed := results.Event{Kind: "failover", PauseMillis: new(30.0), PauseResolution: 2, Outage: &results.Outage{}}
	held := results.Event{Kind: "outage", CausedBy: 1, Unavailable: new(3.0), Outage: &results.Outage{WritesHeld: true}}
	for name, c := range map[string]struct {
		rec     results.Record
		isBound bool
	}{
		"all had probes":                {results.Record{Events: []results.Event{probed, probed}}, false},
		"a failover had none":           {results.Record{Events: []results.Event{probed, {Kind: "failover", Outage: &results.Outage{}}}}, true},
		"a node without slots had none": {results.Record{Events: []results.Event{probed, {Kind: "kill", Unavailable: new(0.0), Outage: &results.Outage{}}}}, false},
		"a program has held writes beside a migration": {results.Record{
			Events: []results.Event{{Kind: "exec"}, held}, Migrations: []results.Migration{{Slots: 1, PauseMillis: new(30.0), PauseResolution: 2}},
		}, true},
	} {
		for i := range c.rec.Events {
			c.rec.Events[i].During = &results.Window{Requests: 100, Seconds: 1}
		}
		if got := Run(&c.rec).Figure("pause"); (got.High > 1000) != c.isBound {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestKeysThatWereWrittenAgainCallForMoreKeys(t *testing.T) {
	for after, found := range map[string]*results.Integrity{
		"outage": {Unchecked: 90, Overwritten: 90},
		"move":   {Unchecked: 90, Renewed: 90},
	} {
		if got := whyMoreLost(&results.Record{Integrity: found}); !strings.Contains(got, "more --keys") || !strings.Contains(got, after) {
			t.Errorf("after the %s: got %q", after, got)
		}
	}
}
