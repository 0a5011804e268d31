package pauses

import "time"

// A pause probe measures how long slots go unserved. For each slot that it
// watches, it sends one request per interval, a write and a read in turn. It
// measures pauses of reads and of writes separately, so the shortest pause that
// it can see lasts two intervals.
const (
	maxProbedSlots  = 4
	probeValueBytes = 64

	// shortestInterval is the shortest interval that PaceFor chooses. With
	// 1 ms and four slots, the probes use 3 % of one CPU on a server that
	// handles 120,000 operations per second of CPU time.
	shortestInterval = time.Millisecond
	// longestInterval is the longest interval used when several slots are
	// probed. If the load's rate requires a longer one, fewer slots are
	// probed instead.
	longestInterval = 4 * time.Millisecond
	// probeShare is the largest number of probe requests per request of the
	// load.
	probeShare = 0.1
)

// Pace says how many of Options.Moves are probed, and how long the interval between two
// requests to the same slot is.
type Pace struct {
	Slots    int
	Interval time.Duration
}

// Resolution returns the length of the shortest pause that the probe can see.
func (p Pace) Resolution() time.Duration { return 2 * p.Interval }

// PaceFor returns the pace of the probes during a load. ratePerSec is the rate
// of the load, or 0 for a closed loop. If userInterval is 0, PaceFor chooses as
// many slots and as short an interval as probeShare allows beside a number of Options.Posts.
func PaceFor(userInterval time.Duration, ratePerSec float64, posts int) Pace {
	most := max(1, maxProbedSlots-posts)
	switch {
	case userInterval > 0:
		return Pace{most, userInterval}
	case ratePerSec <= 0:
		return Pace{most, shortestInterval}
	}
	budget := probeShare * ratePerSec
	slots := max(1, min(most, int(budget*longestInterval.Seconds())-posts))
	return Pace{slots, max(shortestInterval, time.Duration(float64(slots+posts)/budget*1e9))}
}
