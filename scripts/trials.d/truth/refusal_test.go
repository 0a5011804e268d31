package truth

import (
	"context"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/load/clients"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// limited is the driver of a target that takes only so many connections.
type limited struct {
	request.Driver
	most, open int
	overfull   bool // a load was sent while too many were open
}

func (l *limited) Connect(_ context.Context, connections int) { l.open = connections }

func (l *limited) TryConnect(_ context.Context, connections int) *clients.Refusal {
	if l.open = connections; connections > l.most {
		return &clients.Refusal{Answered: l.most}
	}
	return nil
}

func (l *limited) Run(ctx context.Context, load request.Load) (request.Tally, error) {
	l.overfull = l.overfull || max(l.open, load.Connections) > l.most
	return l.Driver.Run(ctx, load)
}

func TestSearchGivesRefusedConnectionsBack(t *testing.T) {
	for name, c := range map[string]struct {
		most, kept int
		given      bool
		perSec     float64
	}{
		"the third step":         {256, 200, false, 1000},
		"the second step":        {150, 50, false, 500},
		"the first step":         {40, 20, false, 200},
		"the user's connections": {40, 50, true, 500},
	} {
		synctest.Test(t, func(t *testing.T) {
			plan := simulatedPlan(t, &situation{
				seed: 1, planted: behaviour{delay: 100 * time.Millisecond, limit: 1000}, load: load{clients: 50, poisson: true, rate: 1},
			})
			plan.Rate = engine.RateProbe
			plan.Duration = time.Second
			plan.ChoosesConnections = !c.given
			driver := &limited{most: c.most}
			open := plan.Hooks.NewDriver
			plan.Hooks.NewDriver = func(topology *slot.Topology, role engine.Role) (_ request.Driver, err error) {
				driver.Driver, err = open(topology, role)
				return driver, err
			}
			rec, err := engine.Run(t.Context(), plan)
			if err != nil {
				t.Fatal(err)
			}
			if got := rec.Config; got.Connections != c.kept || got.MaxConnections > c.most || driver.overfull != c.given {
				t.Errorf("%s: kept %d of at most %d, want %d; overfull: %t", name, got.Connections, got.MaxConnections, c.kept, driver.overfull)
			}
			if math.Abs(rec.Probe.OpsPerSec/c.perSec-1) > 0.1 || !slices.Contains(rec.Notices.Prominent().Codes(), "connections_refused") {
				t.Errorf("%s: %g ops/s, want %g; notices %v", name, rec.Probe.OpsPerSec, c.perSec, rec.Notices)
			}
		})
	}
}
