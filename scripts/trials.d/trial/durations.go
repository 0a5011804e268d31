package trial

import (
	"math/rand/v2"
	"slices"
	"time"
)

// RandomDuration returns a random duration shorter than limit.
func RandomDuration(random *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(limit)))
}

// Percentile sorts the durations in place and returns the given percentile, or 0
// if there are none.
func Percentile(times []time.Duration, percent float64) time.Duration {
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return times[int(float64(len(times)-1)*percent/100)]
}
