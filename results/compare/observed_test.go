package compare

import (
	"strings"
	"testing"

	"slotbench/results"
	"slotbench/results/assess"
)

func TestLowerBoundsOfAnObservedMigration(t *testing.T) {
	for _, c := range []struct {
		seen             results.Observation
		resolutionMillis float64
		want             string
	}{
		{results.Observation{DuplicatesChecked: true}, 90, ""},
		{results.Observation{DuplicatesChecked: true}, 110, "pause"},
		{results.Observation{DuplicatesChecked: true, StartUnseen: true}, 1, "migration during.p99"},
		{results.Observation{Unfinished: true}, 1, "migration pause lost-writes lost-keys duplicated-keys during.p99"},
	} {
		rec := &results.Record{
			Migrations: []results.Migration{{Slots: 1, Seconds: 1, PauseMillis: new(5.0), PauseResolution: c.resolutionMillis, Observed: &c.seen}},
			Events:     []results.Event{{Observed: true, During: &results.Window{P99US: new(1e3), MaxUS: new(5e3)}}},
			Integrity:  &results.Integrity{Slots: 1, Keys: 1},
		}
		var bounds []string
		for _, m := range assess.Metrics {
			if assess.Run(rec).Figure(m.Name).Kind == assess.AtLeast && m.Name != "during.p50" && m.Name != "during.max" {
				bounds = append(bounds, m.Name)
			}
		}
		if got := strings.Join(bounds, " "); got != c.want {
			t.Errorf("%+v: the lower bounds are %q", c, got)
		}
	}
}
