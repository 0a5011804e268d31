package journal

import "time"

// UntilBeat returns how long it is from now until the clock reaches the next
// multiple of the given interval. For example, UntilBeat(now, time.Second) is
// the delay until the next whole second.
//
// Periodic checks should run at these instants. An idle process then wakes up
// only once for several checks. This matters, since waking up costs more than
// the checks themselves. The instants are the same in all processes, so even
// nodes that communicate with each other wake up together.
func UntilBeat(now time.Time, every time.Duration) time.Duration {
	return every - time.Duration(now.UnixNano())%every
}
