package lists

import "time"

// Latest returns the latest of some times, or the zero time if there are none.
func Latest(times ...time.Time) (latest time.Time) {
	for _, t := range times {
		if t.After(latest) {
			latest = t
		}
	}
	return latest
}
