package foreignmoves

import (
	"time"

	"slotbench/results/assess"
)

// A primary that holds writes for a failover releases them at the takeover, before any reading
// shows it. So the slowest requests are remembered with the time at which they ended.

const (
	// stallStep is the shortest response time that is remembered. It is also by how much that must
	// differ from the last one, since a command such as BLPOP is equally slow again and again.
	stallStep = assess.NotableWait
	maxStalls = 10_000
)

// stall is the slowest request of a slice.
type stall struct {
	ended time.Time
	took  time.Duration
}

type stalls []stall

func (s *stalls) note(ended time.Time, took time.Duration) {
	repeats := len(*s) > 0 && (took-(*s)[len(*s)-1].took).Abs() < stallStep
	if took >= stallStep && !repeats && len(*s) < maxStalls {
		*s = append(*s, stall{ended, took})
	}
}

// LongestStall returns the longest unusual response time among the requests that ended in a period,
// or 0. Call it after Run has returned.
func (w *Watch) LongestStall(from, until time.Time) (longest time.Duration) {
	for _, s := range w.history.trail.stalls {
		if s.ended.After(from) && s.ended.Before(until) {
			longest = max(longest, s.took)
		}
	}
	return longest
}
