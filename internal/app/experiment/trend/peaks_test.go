package trend

import (
	"testing"

	"slotbench/results"
)

// From the tenth night on, runs search for their connections, and find other ones each night.
func TestChosenConnectionsKeepTheSeries(t *testing.T) {
	for name, c := range map[string]struct {
		peak    float64
		changed bool
	}{"the search finds a higher peak": {10_000, false}, "the target has become slower": {1000, true}} {
		h := analyse(t, nightly(20, func(night int, rec *results.Record) {
			rec.Config.Connections = 50
			rec.Probe = &results.Phase{OpsPerSec: 2500}
			if night >= 10 {
				rec.Config.StartConnections = 50
				rec.Config.Connections = 200 + 600*(night%2)
				rec.Probe.OpsPerSec = c.peak
				rec.Totals.Response.P99 *= 2
			}
			rec.Config.RatePerSec = rec.Probe.OpsPerSec / 2
		}))
		if len(h.Series) != 1 || (len(h.Series[0].Changes) > 0) != c.changed {
			t.Errorf("%s: %d series, changes %+v", name, len(h.Series), h.Series[0].Changes)
		}
	}
}
