//go:build !linux

package machine

// jitterProbeCPUs returns nil: there are no jitter probes, because Go's timers on this
// system are not exact enough.
func jitterProbeCPUs() []int { return nil }

type serverClock struct{}

func newServerClock([]int) *serverClock { return nil }

func (w *Watch) wake(int, int, *serverClock) {}
