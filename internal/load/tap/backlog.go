package tap

import (
	"sync"
	"time"
)

const (
	// rateWindow is the time over which the log's rate is taken. One pipeline is no rate.
	rateWindow = 20 * time.Millisecond
	// The server's clock may be slower than ours by one part in maxDrift: twice NTP's fastest slew.
	maxDrift = 1000
	// maxStall is for how long silence means that the server writes no lines, and not that the
	// link holds them back. The watchdog's own INFO makes a line every second.
	maxStall = 2 * time.Second
)

// backlog estimates the bytes of a log that wait on the server. It has two witnesses, and
// adds to each what the server may have written since:
//
//   - Nothing waits that is older than the last line received. This needs no question, but
//     also counts the bytes that are in the network.
//   - The server's own figure is exact, but slow on a congested link, and may be forbidden.
//
// Its times count from the beginning of the log. Several goroutines may use it.
type backlog struct {
	usualRate float64 // in bytes a second, by the server's counters before MONITOR
	roundTrip time.Duration

	mu      sync.Mutex
	offset  time.Duration // from a timestamp to the arrival of a line that has not waited
	arrived time.Duration // of the last line
	lag     time.Duration // how long it had waited
	longest int           // line

	window      time.Duration // its first timestamp; 0 before the first line
	windowBytes float64
	lastRate    float64 // of the window before
	rate        float64

	asked    time.Duration // when the last answered question was sent
	measured float64       // its answer
}

// line notes that a line has arrived.
func (b *backlog) line(now, stamp time.Duration, size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.window == 0 || stamp < b.window-maxStall { // the server's clock was set back
		b.window = stamp
		b.offset = now - stamp
	}
	b.offset = min(b.offset+(now-b.arrived)/maxDrift, now-stamp)
	b.arrived = now
	b.lag = now - stamp - b.offset
	b.longest = max(b.longest, size)
	if span := stamp - b.window; span >= rateWindow {
		b.lastRate = b.windowBytes / span.Seconds()
		b.window = stamp
		b.windowBytes = 0
	}
	b.rate = max(b.lastRate, b.windowBytes/rateWindow.Seconds())
	b.windowBytes += float64(size) // only now, since a server makes a line after taking its time
}

// measure notes the server's answer to a question.
func (b *backlog) measure(asked time.Duration, bytes float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.asked = asked
	b.measured = bytes
}

// estimate is the state of a backlog.
type estimate struct {
	bytes   float64       // by the time at which the server would learn of a close
	lag     time.Duration // of the reader
	silence time.Duration // since the last line
	longest int           // line so far
}

// at returns the estimate for a time. waiting tells that the reader has nothing to read.
func (b *backlog) at(now time.Duration, waiting bool) estimate {
	b.mu.Lock()
	defer b.mu.Unlock()
	e := estimate{silence: now - b.arrived, longest: b.longest}
	if waiting {
		now = max(b.arrived, now-maxStall)
	}
	rate := max(b.usualRate, b.rate)
	e.lag = now - b.arrived + b.lag
	e.bytes = b.measured + rate*max(0, now-b.asked).Seconds()
	if read := b.arrived - b.lag - b.roundTrip; read > b.asked { // the more recent witness counts
		e.bytes = rate * (now - read).Seconds()
	}
	return e
}

// covered returns the time up to which the lines have arrived.
func (b *backlog) covered() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return max(0, b.arrived-b.lag)
}
