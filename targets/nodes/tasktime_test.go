package nodes

import (
	"testing"
	"time"
)

func TestTimestampsLimitAnAtomicMigration(t *testing.T) {
	const ms = time.Millisecond
	const onNetwork = 160 * ms
	redis := func(created, ended string) Progress {
		task := map[string]string{"state": "completed", "create_time": created, "end_time": ended}
		p, err := redisMover{}.readRecord(t.Context(), Batch{}, task)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	valkey := func(created, ended string, late time.Duration) Progress {
		p := exportProgress(map[string]string{"state": "success", "create_time": created, "last_update_time": ended})
		p.Late = late
		return p
	}
	for name, c := range map[string]struct {
		progress                   Progress
		waited, moving, roundTrips time.Duration
	}{
		"from a distance":           {redis("1000", "1130"), 297 * ms, 130 * ms, 0},
		"shorter than a round trip": {redis("1000", "1010"), 160 * ms, 10 * ms, 0},
		"within a millisecond":      {redis("1000", "1000"), 160 * ms, ms, 0},
		"a stall":                   {redis("1000", "5100"), 9800 * ms, 4100 * ms, 0},
		"no end":                    {redis("1000", "-1"), 297 * ms, 297 * ms, onNetwork},
		"no timestamps":             {redis("", ""), 297 * ms, 297 * ms, onNetwork},
		"a clock that jumps":        {redis("1000", "99000"), 297 * ms, 297 * ms, 0},
		"within a second":           {valkey("10", "10", 40*ms), 300 * ms, 260 * ms, 120 * ms},
		"across a second":           {valkey("10", "11", 40*ms), 300 * ms, 260 * ms, 120 * ms},
		"a stalled reply":           {valkey("10", "14", 0), 9800 * ms, 5000 * ms, 0},
		"a stalled request":         {valkey("10", "14", 9000*ms), 9800 * ms, 3000 * ms, 0},
	} {
		m := c.progress.timing(time.Time{}, c.waited, onNetwork)
		if moving := m.Took - m.Checking; moving != c.moving || m.RoundTrips != c.roundTrips {
			t.Errorf("%s: %v with round trips of %v, want %v and %v", name, moving, m.RoundTrips, c.moving, c.roundTrips)
		}
	}
}
