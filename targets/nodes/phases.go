package nodes

import (
	"strconv"
	"time"

	"slotbench/targets"
)

// observedPhases computes the phases of a migration from the states that its
// source reports.
type observedPhases struct {
	targets.Phases
	current *targets.Phase // the current phase
}

// phaseOf returns the phase to which a source's state belongs, or nil if it
// belongs to none. The states are those of Valkey 9 and Redis 8.4.
func (s *observedPhases) phaseOf(state string) *targets.Phase {
	switch state {
	case "snapshotting", "send-bulk-and-stream":
		return &s.Snapshot
	case "replicating", "waiting-to-pause", "send-stream":
		return &s.Tail
	case "failover-paused", "handoff-prep", "handoff":
		return &s.Pause
	case "failover-granted", "stream-eof":
		return &s.Takeover
	}
	return nil
}

// see records that the source reported a state at the time now.
func (s *observedPhases) see(state string, now time.Time) {
	phase := s.phaseOf(state)
	if phase == s.current {
		return
	}
	if s.current != nil {
		s.current.Took = now.Sub(s.current.Began)
	}
	s.current = phase
	if phase != nil {
		phase.Began, s.Resolution = now, rangePoll
	}
}

// The fields in which the reference server reports a migration's timestamps.
// Valkey does not have them.
const (
	snapshotBegan = "snapshot_began_us"
	snapshotDone  = "snapshot_done_us"
	pauseBegan    = "pause_began_us"
	granted       = "granted_us"
	tookOver      = "took_over_us"
)

// reportedPhases returns the phases of a migration whose server reports their
// timestamps. The second result is false if the server reports none. The
// parameter ahead is the server's clock minus ours.
func reportedPhases(job map[string]string, ahead time.Duration) (p targets.Phases, reported bool) {
	at := func(name string) time.Time {
		micros, err := strconv.ParseInt(job[name], 10, 64)
		if err != nil || micros <= 0 {
			return time.Time{}
		}
		return time.UnixMicro(micros).Add(-ahead)
	}
	span := func(from, to string) targets.Phase {
		began, ended := at(from), at(to)
		if began.IsZero() || ended.Before(began) {
			return targets.Phase{}
		}
		return targets.Phase{Began: began, Took: ended.Sub(began)}
	}
	p = targets.Phases{Snapshot: span(snapshotBegan, snapshotDone), Tail: span(snapshotDone, pauseBegan),
		Pause: span(pauseBegan, granted), Takeover: span(granted, tookOver)}
	return p, !p.Snapshot.Began.IsZero()
}
