package wire

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// timerError is how late one of Go's timers may be on an idle machine. Depending on the
	// system, the runtime waits for them in whole milliseconds.
	timerError = 1500 * time.Microsecond
	// alarmError is how late an alarm usually is: the kernel prolongs each sleep by some slack, and
	// the loop must wake up too. On a virtual machine, that took 70 µs at p50 and 150 µs at p99.
	alarmError = 120 * time.Microsecond
	// longestNap bounds how late an alarm is that was set to an earlier time while it slept.
	longestNap = 500 * time.Microsecond
)

// alarm measures the last stretch of a netLoop's wait. It sleeps in the kernel, on a
// goroutine of its own, so that the loop can take replies meanwhile.
type alarm struct {
	origin time.Time
	due    atomic.Int64 // in nanoseconds since origin
	armed  chan struct{}
}

func newAlarm() *alarm {
	return &alarm{origin: time.Now(), armed: make(chan struct{}, 1)}
}

// set makes the alarm ring after a time, instead of when it was to ring.
func (a *alarm) set(after time.Duration) {
	a.due.Store(int64(time.Since(a.origin) + after))
	select {
	case a.armed <- struct{}{}:
	default:
	}
}

// run calls ring whenever the alarm is due, until done is closed.
func (a *alarm) run(ring func(), done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case <-a.armed:
		}
		for left := a.left(); left > 0; left = a.left() {
			nap := unix.NsecToTimeval(int64(min(left, longestNap)))
			_, _ = unix.Select(0, nil, nil, nil, &nap) // after an interruption, it sleeps for the rest
		}
		ring()
	}
}

func (a *alarm) left() time.Duration { return time.Duration(a.due.Load()) - time.Since(a.origin) }
