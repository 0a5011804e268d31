package account

import (
	"math"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/load/timeline"
	"slotbench/results"
)

// A replica goes away after 1 s of a load of 10 s. Until then, no request took over 100 ms.
func TestDowntimeOfRequestsThatNeedAReplica(t *testing.T) {
	for name, c := range map[string]struct {
		lastFailed, waitSeconds float64
		returned                *float64
		want                    float64
		unfinished              bool
	}{
		"reads hang":              {0, 3, new(4.0), 3, false},
		"WAIT times out":          {3, 1, new(4.0), 3, false},
		"writes fail to the end":  {9.5, 0.1, nil, 9, true},
		"few writes":              {2, 0.1, new(7.0), 6, false},
		"reads go to the primary": {0, 0.15, nil, 0, false},
	} {
		e := &results.Event{
			AtSeconds: 1, Outage: &results.Outage{Returned: c.returned},
			Before: &results.Window{MaxUS: new(100e3)}, During: &results.Window{MaxUS: new(1e6 * c.waitSeconds)},
		}
		if c.lastFailed > 0 {
			e.FirstFailed = new(1.5)
			e.Outage.ErrorKinds = map[string]int64{request.ClassUnreplicated: 5}
			e.LastFailed = &c.lastFailed
		}
		addPartialOutage(e, 10)
		if got := lists.ValueOr(e.Unavailable, 0); got != c.want || e.Outage.Unfinished != c.unfinished {
			t.Errorf("%s: %g s, unfinished %t; want %g s, %t", name, got, e.Outage.Unfinished, c.want, c.unfinished)
		}
	}
}

// A replica is away from 1 s to 5 s, and some request was slow before that.
func TestASlowRequestNeitherHidesNorInventsDowntime(t *testing.T) {
	for name, c := range map[string]struct {
		kind                   string
		usual, slowest, during float64
		want, atMost           float64
	}{
		"a rare BLPOP":                {"stop", 0.01, 2.5, 3.9, 3.9, 0},
		"a longer stall":              {"stop", 0.01, 6, 3.9, 3.9, 0},
		"slow requests are usual":     {"stop", 6, 6, 6, 0, 4},
		"only the BLPOP may be slow":  {"stop", 0.01, 2.5, 2.5, 0, 2.5},
		"noise":                       {"stop", 0.01, 0.3, 0.4, 0, 0},
		"reads go to the primary":     {"kill", 0.01, 4, 4.1, 0, 0},
		"something waited for longer": {"kill", 0.01, 2.5, 4, 0, 4},
	} {
		e := &results.Event{
			Kind: c.kind, AtSeconds: 1, Outage: &results.Outage{Returned: new(5.0)},
			Before: &results.Window{P99US: new(1e6 * c.usual), MaxUS: new(1e6 * c.slowest)},
			During: &results.Window{MaxUS: new(1e6 * c.during)},
		}
		addPartialOutage(e, 10)
		got, most := lists.ValueOr(e.Unavailable, 0), lists.ValueOr(e.Outage.UnavailableAtMost, 0)
		if math.Abs(got-c.want) > 1e-9 || most != c.atMost {
			t.Errorf("%s: %g s, at most %g s; want %g s and %g s", name, got, most, c.want, c.atMost)
		}
	}
}

// A replica is frozen from 1 s to 5 s, and a request waits for all that time.
func TestAFrozenReplicaAmongOtherEvents(t *testing.T) {
	for name, c := range map[string]struct {
		replica             int // 0: the event names a former primary
		read, withAFailover bool
		blockingSeconds     float64
		want, atMost        float64
	}{
		"nobody needs it":                {replica: 1},
		"it is read":                     {replica: 1, read: true, want: 4},
		"another shard fails over":       {replica: 1, read: true, withAFailover: true, atMost: 4},
		"clients take it for a primary":  {want: 4},
		"a BLPOP is as slow":             {blockingSeconds: 3.9},
		"a failover, and nobody's reads": {replica: 1, withAFailover: true},
	} {
		frozen := stepOf(timeline.Event{Kind: timeline.Stop, Replica: c.replica})
		frozen.OnReplica = true
		steps := []*StepFacts{frozen}
		if c.withAFailover {
			other := stepOf(timeline.Event{Kind: timeline.Failover})
			other.HaveClock = true
			steps = append(steps, other)
		}
		f := fillerOf(steps...)
		f.NeedsReplicas = c.read
		f.Measurement.Tally.End = 10e9
		e := &results.Event{
			Kind: "stop", AtSeconds: 1, Outage: &results.Outage{Returned: new(5.0)},
			Before: &results.Window{MaxUS: new(1e6 * max(0.01, c.blockingSeconds))}, During: &results.Window{MaxUS: new(4e6)},
		}
		f.fillReplicaDowntime(frozen, e)
		if got, most := lists.ValueOr(e.Unavailable, 0), lists.ValueOr(e.Outage.UnavailableAtMost, 0); got != c.want || most != c.atMost {
			t.Errorf("%s: %g s, at most %g s; want %g s and %g s", name, got, most, c.want, c.atMost)
		}
	}
}
