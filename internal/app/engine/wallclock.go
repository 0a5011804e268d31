package engine

import "time"

// WallClock is the workloads.Clock of a real load: the clock of the machine that sends it.
type WallClock struct{}

// Now returns the current time.
func (WallClock) Now() time.Time { return time.Now() }
