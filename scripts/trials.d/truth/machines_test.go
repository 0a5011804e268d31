package truth

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/results"
)

// TestClosedLoopsNameTheirLimit runs on the simulated clock, with the threads of a large machine.
func TestClosedLoopsNameTheirLimit(t *testing.T) {
	const ms = time.Millisecond
	far := behaviour{delay: 20 * ms, limit: 10_000}
	uneven := behaviour{delay: 10 * ms, slow: 20 * ms, slowShare: 0.5}
	for name, c := range map[string]struct {
		planted          behaviour
		searches, closed bool
		perSec           float64
		limit            string
	}{
		"a search":                   {far, true, false, 10_000, results.LimitedByServer},
		"a search at 200 ms":         {behaviour{delay: 200 * ms, limit: 2000}, true, false, 2000, results.LimitedByServer},
		"a search for a slow server": {behaviour{delay: ms, limit: 100}, true, false, 100, results.LimitedByServer},
		"the user's connections":     {far, false, false, 2500, results.LimitedByConnections},
		"uneven round trips":         {uneven, false, true, 2500, results.LimitedByConnections},
		"a saturated server":         {behaviour{delay: 20 * ms, limit: 1500}, false, true, 1500, results.LimitedByServer},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &situation{seed: 1, planted: c.planted, load: load{clients: 50, poisson: true}}
			if !c.closed {
				s.load.rate = 1
			}
			plan := simulatedPlan(t, s)
			if !c.closed {
				plan.Rate = engine.RateProbe
			}
			plan.Duration = time.Second
			plan.Threads = 48
			plan.ChoosesThreads = true
			plan.ChoosesConnections = c.searches
			rec, err := engine.Run(t.Context(), plan)
			if err != nil {
				t.Fatal(err)
			}
			got := rec.Probe
			if c.closed {
				got = &results.Phase{OpsPerSec: rec.Totals.OpsPerSec, LimitedBy: rec.Totals.LimitedBy}
			}
			if math.Abs(got.OpsPerSec/c.perSec-1) > 0.05 || got.LimitedBy != c.limit || (rec.Config.Threads == 1) == c.closed {
				t.Errorf("%s: got %+v and %d threads, want %g/s, limited by %s", name, got, rec.Config.Threads, c.perSec, c.limit)
			}
		})
	}
}
