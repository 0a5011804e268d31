// A Throttle decides how fast data may move through a cluster that also serves
// clients. It enforces a rate limit, and slows down when the latency of small
// requests exceeds its limit. It measures nothing, reads no clock and never
// waits.

package admin

import (
	"math"
	"slices"
	"time"
)

// The parameters that adapt the rate to the latency. The rate is the speed at
// which data may move. Probes are small requests whose latency the caller
// measures.
const (
	ratePeriod     = 2 * time.Second // how often the rate is adjusted
	firstRate      = 8e6             // bytes a second in the first period
	firstShare     = 4               // the first rate is at least this multiple of ThrottleLimits.Least
	leastRate      = 1e6             // lowest rate; with less, data would hardly move at all
	faster         = 1.25            // factor for the rate after a period in which the latency stayed within its limit
	slower         = 0.5             // factor for the rate after a period in which it did not
	firstPause     = time.Second
	longPause      = 4 * time.Second
	lateCredit     = 20 * time.Millisecond  // see Pace.Credit
	toleratedShare = 0.01                   // share of the probes that may exceed the latency limit
	toleratedCount = 3                      // extra slow probes allowed, since one hiccup delays several probes
	baselineProbes = 1000                   // how many baseline latencies (measured while no data moved) are kept
	leastBaseline  = 100                    // minimum number of baseline latencies needed to compute a limit
	leastLimit     = 500 * time.Microsecond // floor for a limit computed from ThrottleLimits.Factor; smaller latencies are mostly noise
)

// ThrottleLimits holds the limits that the throttle enforces.
type ThrottleLimits struct {
	BytesPerSecond float64 // 0 means no limit
	// Latency is the limit on the p99 latency of probes; 0 means no limit.
	//
	// If Factor is not 0, the limit is instead Factor times the p99 latency
	// while nothing moves. The throttle measures this baseline again in each
	// pause, so a cluster that becomes slow for other reasons does not
	// stall the transfer.
	Latency time.Duration
	Factor  float64
	// Least is the lowest rate in bytes a second, however slow the probes
	// are. If Least is set, pauses last at most a second. If it is 0, the
	// lowest rate is leastRate, and pauses become longer while the probes
	// stay slow.
	Least float64
}

// Throttle decides when data may move. Its methods must not be called
// concurrently.
type Throttle struct {
	limits      ThrottleLimits
	pace        Pace          // its Rate is the current limit
	most        float64       // highest rate; +Inf without a limit
	paused      time.Time     // end of the current pause
	resting     time.Time     // since when the caller waits in the current pause; zero while data still moves
	pause       time.Duration // length of the next pause
	periodStart time.Time     // start of the current period
	limit       time.Duration // latency limit of the current period
	probes      int           // number of probes in the current period
	slow        int           // how many of those probes exceeded the limit
	obstacle    string        // the last argument of Obstruct

	baseline []time.Duration // latencies of the last probes that were sent while no data moved
	next     int             // index of the oldest latency when baseline is full
}

// NewThrottle returns a throttle. baseline holds the latencies of probes that were
// sent before any data moved.
func NewThrottle(l ThrottleLimits, baseline []time.Duration, now time.Time) *Throttle {
	b := &Throttle{limits: l, periodStart: now, pause: firstPause, most: math.Inf(1)}
	if l.BytesPerSecond > 0 {
		b.most = l.BytesPerSecond
	}
	b.pace.Rate, b.pace.Credit = b.most, lateCredit
	if l.Latency > 0 || l.Factor > 0 {
		b.pace.Rate = min(max(firstRate, firstShare*l.Least), b.pace.Rate)
	}
	for _, took := range baseline {
		b.Baseline(took)
	}
	return b
}

// Baseline records the latency of a probe that was sent while no data moved.
func (b *Throttle) Baseline(took time.Duration) {
	if len(b.baseline) < baselineProbes {
		b.baseline = append(b.baseline, took)
		return
	}
	b.baseline[b.next] = took
	b.next = (b.next + 1) % baselineProbes
}

// Limit returns the current limit on the p99 latency of probes, or 0 if there
// is none.
func (b *Throttle) Limit() time.Duration {
	if b.limits.Factor == 0 || len(b.baseline) < leastBaseline {
		return b.limits.Latency
	}
	sorted := slices.Sorted(slices.Values(b.baseline))
	return max(leastLimit, time.Duration(b.limits.Factor*float64(sorted[len(sorted)*99/100])))
}

// Probe records the latency of a probe that ended at now.
func (b *Throttle) Probe(now time.Time, took time.Duration) {
	if now.Before(b.paused) {
		// The data that was on its way when the pause began still delays probes. As a
		// baseline, one such stall would lift the limit above the stalls that it is to find.
		if sent := now.Add(-took); !b.resting.IsZero() && !sent.Before(b.resting) {
			b.Baseline(took)
		}
		return
	}
	if b.probes == 0 {
		b.periodStart, b.limit = now, b.Limit()
	}
	b.probes++
	if b.limit > 0 && took > b.limit {
		b.slow++
	}
	if now.Sub(b.periodStart) >= ratePeriod {
		b.adjustRate(now)
	}
}

// adjustRate sets the rate for the next period from the latencies in the last
// one.
func (b *Throttle) adjustRate(now time.Time) {
	tolerated := toleratedCount + toleratedShare*float64(b.probes)
	switch {
	case float64(b.slow) > tolerated:
		b.pace.Rate = max(b.pace.Rate*slower, min(max(leastRate, b.limits.Least), b.most))
		b.paused = now.Add(b.pause)
		b.resting = time.Time{}
		if b.limits.Least == 0 {
			b.pause = min(2*b.pause, longPause)
		}
	case float64(b.slow) > tolerated/2: // the latency is near its limit: keep the rate
		b.pause = firstPause
	default:
		b.pace.Rate = min(b.pace.Rate*faster, b.most)
		b.pause = firstPause
	}
	b.probes, b.slow = 0, 0
}

// Obstruct halts the transfer for the given reason, such as a lagging replica.
// An empty reason lets data move again.
func (b *Throttle) Obstruct(why string) { b.obstacle = why }

// obstacleWait is the wait that Next returns while Obstruct is in effect.
const obstacleWait = 100 * time.Millisecond

// Next returns 0 if the given number of bytes may move now, and counts these
// bytes. Otherwise, it returns how long the caller must wait before it calls
// Next again. The second result is the reason for the wait, or "" if the reason
// is only the rate.
func (b *Throttle) Next(now time.Time, bytes int64) (wait time.Duration, why string) {
	switch {
	case b.obstacle != "":
		return obstacleWait, b.obstacle
	case now.Before(b.paused):
		if b.resting.IsZero() {
			b.resting = now
		}
		return b.paused.Sub(now), "latency"
	}
	return b.nextAtRate(now, bytes), ""
}

// nextAtRate is Next without pauses and obstacles.
func (b *Throttle) nextAtRate(now time.Time, bytes int64) time.Duration {
	if now.Before(b.pace.free) {
		return b.pace.free.Sub(now)
	}
	b.resting = time.Time{} // data moves, so probes are no baseline
	b.pace.Reserve(now, bytes)
	return 0
}
