package engine

import (
	"testing"
	"time"

	"slotbench/internal/load/clients"
	"slotbench/results"
)

func TestThePilotShowsThatConnectionsSuffice(t *testing.T) {
	const ms = time.Millisecond
	pilot := Common{PeakConnections: 800, PeakPerSec: 2000}
	for name, c := range map[string]struct {
		common      Common
		connections int
		perSec      float64
		lighter     time.Duration // its fastest reply
		want        string
	}{
		"no pilot":             {Common{}, 400, 2000, 85 * ms, results.LimitedByEither},
		"fewer reach its peak": {pilot, 400, 2000, 85 * ms, results.LimitedByServer},
		"fewer do not":         {pilot, 200, 1500, 85 * ms, results.LimitedByEither},
		"no queue any more":    {pilot, 800, 9000, 85 * ms, results.LimitedByConnections},
		"a delayed warm-up":    {pilot, 800, 2000, 350 * ms, results.LimitedByServer},
	} {
		e := engine{Plan: Plan{Common: c.common}, rec: new(results.Record), lighter: clients.Step{Fastest: c.lighter}}
		step := clients.Step{Connections: c.connections, Pipeline: 1, PerSec: c.perSec, Fastest: 85 * ms}
		if got := e.limitIn(inMeasurement, step); got != c.want {
			t.Errorf("%s: limited by %q, want %q", name, got, c.want)
		}
	}
}

func TestAQueueMayBeInALibrary(t *testing.T) {
	for inDoubt, want := range map[bool]string{false: results.LimitedByServer, true: results.LimitedByServerOrClient} {
		e := engine{rec: new(results.Record)}
		step := clients.Step{Connections: 500, Pipeline: 1, PerSec: 2000, Fastest: time.Millisecond, ClientInDoubt: inDoubt}
		if got := e.limitIn(inMeasurement, step); got != want {
			t.Errorf("limited by %q, want %q", got, want)
		}
	}
}

// TestLimitOfTheWorkedExample checks the example in closedloop.go.
func TestLimitOfTheWorkedExample(t *testing.T) {
	step := clients.Step{Connections: 50, Pipeline: 1, PerSec: 100_000}
	for _, c := range []struct {
		lighter clients.Step
		want    string
	}{
		{lighter: clients.Step{Connections: 25, Pipeline: 1, PerSec: 96_000}, want: results.LimitedByServer},
		{lighter: clients.Step{Connections: 25, Pipeline: 1, PerSec: 52_000}, want: results.LimitedByConnections},
		{lighter: clients.Step{Fastest: 100 * time.Microsecond}, want: results.LimitedByServer},
		{lighter: clients.Step{Fastest: 200 * time.Microsecond}, want: results.LimitedByEither},
	} {
		if got := limitOf(step, c.lighter); got != c.want {
			t.Errorf("after %+v: got %q, want %q", c.lighter, got, c.want)
		}
	}
}
