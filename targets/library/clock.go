//go:build unix

package library

import (
	"fmt"
	"math"
	"time"

	"golang.org/x/sys/unix"
)

// began and beganAt are the same instant on two clocks. The first clock is that
// of package time, and the second is common to all processes of the machine.
// Reading the first clock needs no system call, so monotonic reads it and
// converts the result.
var began, beganAt = compareClocks()

// compareClocks reads both clocks one after the other. The thread may be
// interrupted between the two readings. compareClocks therefore reads them
// several times, and returns the pair of readings taken closest together.
func compareClocks() (own time.Time, shared int64) {
	shortest := time.Hour
	for range 10 {
		before := time.Now()
		var now unix.Timespec
		_ = unix.ClockGettime(sharedClock, &now) // without this clock, measureOffset finds the difference
		if took := time.Since(before); took < shortest {
			shortest, own, shared = took, before.Add(took/2), now.Nano()
		}
	}
	return own, shared
}

// monotonic returns the time of the shared clock in nanoseconds.
func monotonic() int64 { return beganAt + int64(time.Since(began)) }

// exchange holds the times of an empty request. taken and done are on the driver's clock.
type exchange struct{ sent, taken, done, read int64 }

// offsetExchanges is the number of empty requests that measure an offset. The quickest
// of them decide, so the driver's runtime needs enough of them to warm up.
const offsetExchanges = 200

// measureOffset compares a driver's clock with ours. Mostly they are the same, which one exchange
// shows. But on macOS, Node's clock runs on while the machine sleeps, and ours does not. Each
// exchange then bounds the difference from both sides, as in NTP.
func measureOffset(next func() (exchange, error)) (offset, error) {
	least, most := int64(math.MinInt64), int64(math.MaxInt64)
	for i := range offsetExchanges {
		e, err := next()
		if err != nil {
			return offset{}, err
		}
		least = max(least, e.done-e.read)
		most = min(most, e.taken-e.sent)
		switch {
		case e.done < e.taken-clockSlack || most < least-clockSlack:
			return offset{}, fmt.Errorf("its clock does not keep pace with that of loadgen: %w", errClock)
		case i == 0 && least <= clockSlack && most >= -clockSlack:
			return offset{}, nil
		}
	}
	margin := (most - least) / 2
	return offset{nanos: least + margin, margin: max(0, margin)}, nil
}
