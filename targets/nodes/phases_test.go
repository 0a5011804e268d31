package nodes

import (
	"testing"
	"time"

	"slotbench/targets"
)

// TestPhasesFromStates computes the phases from a source's states, observed at
// the given millisecond offsets.
func TestPhasesFromStates(t *testing.T) {
	start := time.Unix(1000, 0)
	at := func(millis int) time.Time { return start.Add(time.Duration(millis) * time.Millisecond) }
	var s observedPhases
	for _, seen := range []struct {
		state  string
		millis int
	}{
		{"connecting", 0}, {"snapshotting", 10}, {"snapshotting", 20}, {"replicating", 50}, {"waiting-to-pause", 60},
		{"failover-paused", 70}, {"failover-granted", 75}, {"", 90},
	} {
		s.see(seen.state, at(seen.millis))
	}
	phase := func(from, to int) targets.Phase { return targets.Phase{Began: at(from), Took: at(to).Sub(at(from))} }
	want := targets.Phases{Snapshot: phase(10, 50), Tail: phase(50, 70), Pause: phase(70, 75), Takeover: phase(75, 90), Resolution: rangePoll}
	if s.Phases != want {
		t.Errorf("%+v, want %+v", s.Phases, want)
	}
}

// TestReportedPhases checks that the server's timestamps are converted to this
// machine's clock.
func TestReportedPhases(t *testing.T) {
	job := map[string]string{"snapshot_began_us": "5000000", "snapshot_done_us": "6000000", "caught_up_us": "6100000",
		"pause_began_us": "6200000", "granted_us": "6200300", "took_over_us": "6200800"}
	got, reported := reportedPhases(job, 2*time.Second)
	at := func(micros int64) time.Time { return time.UnixMicro(micros) }
	want := targets.Phases{
		Snapshot: targets.Phase{Began: at(3000000), Took: time.Second},
		Tail:     targets.Phase{Began: at(4000000), Took: 200 * time.Millisecond},
		Pause:    targets.Phase{Began: at(4200000), Took: 300 * time.Microsecond},
		Takeover: targets.Phase{Began: at(4200300), Took: 500 * time.Microsecond},
	}
	if !reported || got != want {
		t.Errorf("%+v, %v; want %+v", got, reported, want)
	}
	for _, without := range []map[string]string{{}, {"snapshot_began_us": "0"}, {"snapshot_began_us": "x", "snapshot_done_us": "7"}} {
		if _, reported := reportedPhases(without, 0); reported {
			t.Errorf("%v: got phases although the job has no valid timestamps", without)
		}
	}
}

// TestPhasesOfBothSides uses the recorded replies of Redis 8.8 during a
// migration. The clocks of both servers are ahead of ours.
func TestPhasesOfBothSides(t *testing.T) {
	source := map[string]string{"start_time": "1798048171549", "end_time": "1798048172051", "write_pause_ms": "6"}
	destination := map[string]string{"end_time": "1798048173045"}
	at := func(millis int64) time.Time { return time.UnixMilli(1798048171000 + millis) }
	phase := func(from, to int64) targets.Phase { return targets.Phase{Began: at(from), Took: at(to).Sub(at(from))} }
	for _, c := range []struct {
		name string
		seen targets.Phases
		want targets.Phases
	}{
		{"no tail was seen", targets.Phases{},
			targets.Phases{Snapshot: phase(449, 945), Pause: phase(945, 945), Takeover: phase(945, 951), Resolution: rangePoll}},
		{"a tail was seen", targets.Phases{Tail: phase(900, 910)},
			targets.Phases{Snapshot: phase(449, 900), Tail: phase(900, 945), Pause: phase(945, 945), Takeover: phase(945, 951), Resolution: rangePoll}},
	} {
		if got := importPhases(c.seen, source, destination, 100*time.Millisecond, 1100*time.Millisecond); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
	seen := targets.Phases{Snapshot: phase(1, 2)}
	if got := importPhases(seen, map[string]string{}, destination, 0, 0); got != seen {
		t.Errorf("source without timestamps: got %+v, want the observed phases", got)
	}
}
