package engine

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// refusedPeriod is a period of the measurement in which requests to a node fail.
type refusedPeriod struct {
	node        int16
	from, until float64 // seconds
}

// runWithRefusals runs an event on a simulated clock, with requests that fail
// in the given periods.
func runWithRefusals(t *testing.T, event string, refusals []refusedPeriod) (rec *results.Record) {
	synctest.Test(t, func(t *testing.T) {
		plan, driver := fakePlan(t, fake.NewCluster(3, true))
		plan.Rate = 500
		plan.Migrate = 0
		plan.Warmup = 0
		plan.Duration = 7 * time.Second
		plan.PauseProbe = NoPauseProbes
		plan.Events = parseEvents(t, event)
		var began time.Time
		driver.Begins = func(load request.Load) {
			if load.Nanos == int64(plan.Duration) {
				began = time.Now()
			}
		}
		driver.Fail = func(r *request.Request) string {
			at := time.Since(began).Seconds()
			for _, refused := range refusals {
				if r.Node == refused.node && at >= refused.from && at < refused.until {
					return "CLUSTERDOWN"
				}
			}
			return ""
		}
		rec = mustRun(t, t.Context(), plan)
	})
	return rec
}

func TestEventLastsUntilClientsRecover(t *testing.T) {
	testkit.LongButRaced(t)
	const (
		kill   = "at=1s kill node=1 for=500ms"
		freeze = "at=1s stop node=1 for=500ms"
	)
	for name, c := range map[string]struct {
		event       string
		refusals    []refusedPeriod
		unavailable float64        // seconds, in the event
		second      *refusedPeriod // an outage that is not the event's
	}{
		"clients come back at once":    {kill, nil, 0.5, nil},
		"clients come back late":       {kill, []refusedPeriod{{1, 1, 4}}, 3, nil},
		"other nodes go on refusing":   {freeze, []refusedPeriod{{1, 1, 1.5}, {2, 1.2, 4}}, 2.8, nil},
		"the same node fails again":    {kill, nil, 0.5, &refusedPeriod{1, 3, 4}},
		"it fails again soon":          {kill, nil, 0.5, &refusedPeriod{1, 2.7, 3.7}},
		"it fails again at once":       {kill, nil, 0.5, &refusedPeriod{1, 2.2, 3.2}},
		"another node fails at once":   {kill, nil, 0.5, &refusedPeriod{2, 2.2, 3.2}},
		"it fails after late recovery": {kill, []refusedPeriod{{1, 1, 3}}, 2, &refusedPeriod{1, 3.8, 4.8}},
	} {
		t.Run(name, func(t *testing.T) {
			refusals, outages := c.refusals, 0
			if c.second != nil {
				refusals = append(refusals, *c.second)
				outages = 1
			}
			rec := runWithRefusals(t, c.event, refusals)
			if len(rec.Events) != 1+outages || (rec.Verdict.Status == results.Errors) != (outages > 0) {
				t.Fatalf("%d events, want %d; verdict %+v", len(rec.Events), 1+outages, rec.Verdict)
			}
			failed := int64(0)
			for _, e := range rec.Events {
				at, unavailable := 1.0, c.unavailable
				if e.Kind == "outage" {
					at, unavailable = c.second.from, c.second.until-c.second.from
				}
				if e.Unavailable == nil {
					t.Fatalf("%s: no request failed", e.Kind)
				}
				if math.Abs(e.AtSeconds-at) > 0.05 || math.Abs(*e.Unavailable-unavailable) > 0.05 {
					t.Errorf("%s: unavailable from %.2f s for %.2f s, want from %g s for %g s", e.Kind, e.AtSeconds, *e.Unavailable, at, unavailable)
				}
				failed += e.Outage.Requests
			}
			if failed != rec.Totals.Errors {
				t.Errorf("the events account for %d of %d failed requests", failed, rec.Totals.Errors)
			}
		})
	}
}
