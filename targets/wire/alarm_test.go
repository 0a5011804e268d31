package wire

import (
	"sync"
	"testing"
	"time"

	"slotbench/internal/testkit"
)

// An alarm may ring without need, but it must ring once its latest time has come. That
// it does so promptly shows in the default run of scripts/portable.
func TestAlarmRingsAtItsLatestTime(t *testing.T) {
	a := newAlarm()
	rung, done := make(chan struct{}, 1), make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		a.run(func() {
			if a.left() <= 0 {
				select {
				case rung <- struct{}{}:
				default:
				}
			}
		}, done)
	})
	for _, after := range []time.Duration{0, time.Microsecond, 2 * longestNap} {
		a.set(time.Hour)
		a.set(after)
		select {
		case <-rung:
		case <-time.After(testkit.Timeout):
			t.Fatalf("set to an hour and then to %s, it has not rung", after)
		}
	}
	close(done)
	running.Wait()
}
