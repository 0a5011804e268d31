package truth

import (
	"math"
	"math/rand/v2"
	"time"

	"slotbench/results/compare"
)

// A figure of a run also depends on chance: on the arrivals, and on where the run
// begins and ends between two stalls. A percentile on the edge between fast and
// slow requests can even jump. Such a figure has no truth to hold it against. So
// a situation is only used if the model hits each truth in every rehearsal, within
// a part of the tolerance. loadgen has no say in that.
const (
	rehearsals     = 20
	rehearsalError = 0.6 * tolerance
	rehearsalBlur  = 2 * time.Millisecond
)

// The prefixes of the figures of two servers, or of two points of a sweep.
const (
	ofFirst  = "A "
	ofSecond = "B "
	ofRatio  = "B/A "
)

// findTruth sets the true figures, and reports whether all of them are sharp.
func (s *situation) findTruth(random *rand.Rand) (sharp bool) {
	lasting := s.planted // only a single run reports an outage, or has one stall in its figures
	lasting.outage = 0
	lasting.oneStall = 0
	switch s.instrument {
	case byCapacity:
		rate := highestRate(lasting, s.load.clients, s.objective, random)
		again := highestRate(lasting, s.load.clients, s.objective, random)
		s.truth = figures{capacity: (rate + again) / 2}
		if lasting.limit+lasting.slowShare == 0 && lasting.clockStall+lasting.workStall+s.planted.outage == 0 {
			s.truth[clientsNamed] = yesIf(true) // the server has no limit
		}
		return math.Abs(rate-again) <= rehearsalError*rate
	case bySweep:
		few, sharpFew := runTruth(lasting, load{clients: s.fewClients()}, false, compare.MinRuns*sweepLength, random)
		many, sharp := runTruth(lasting, s.load, false, compare.MinRuns*sweepLength, random)
		s.truth = sideBySide(figures{throughput: few[throughput]}, figures{throughput: many[throughput]})
		return sharp && sharpFew
	case byVersus, byCompare:
		s.base = behaviour{delay: min(distance, s.planted.delay)}
		first, _ := runTruth(s.base, s.load, false, runLength, random)
		second, sharp := runTruth(lasting, s.load, s.overloaded, runLength, random)
		if s.load.rate == 0 && startsInP99(lasting, s.load, second[p99], random) {
			delete(second, p99)
		}
		if s.planted.oneStall > 0 { // the gate is judged instead
			second = figures{throughput: second[throughput]}
		}
		s.truth = sideBySide(first, second)
		return sharp
	}
	s.truth, sharp = runTruth(s.planted, s.load, s.overloaded, runLength, random)
	return sharp
}

// startsInP99 reports whether the p99 of a closed loop's short run differs from that in
// the long run. All its clients begin at once, and queue at a server with a limit.
func startsInP99(b behaviour, l load, lasting float64, random *rand.Rand) bool {
	short := simulate(b, l, window{length: sweepLength}, random)[p99]
	return b.limit > 0 && math.Abs(short-lasting) > rehearsalError*lasting
}

// runTruth returns the true headline figures of a run, and whether they are sharp.
func runTruth(b behaviour, l load, overloaded bool, length time.Duration, random *rand.Rand) (truth figures, sharp bool) {
	truth = simulate(b, l, longRun, random)
	if b.oneStall > 0 { // its share of the requests depends on the length
		truth = simulate(b, l, window{warmup: warmup, length: length}, random)
	}
	switch {
	case b.outage > 0: // the report has other figures, and the driver decides whether a request waits or fails
		truth = figures{}
	case overloaded: // latencies grow for as long as the load lasts
		truth = figures{throughput: truth[throughput]}
	default:
		for _, name := range []string{p50, p99} {
			if truth[name] < shortestJudged.Seconds() {
				delete(truth, name)
			}
		}
	}
	for i := range rehearsals {
		w := window{warmup + seconds(4*random.Float64()), length, time.Duration(random.Int64N(int64(rehearsalBlur)))}
		if i == 0 { // where a real run begins
			w.warmup = warmup
		}
		seen := simulate(b, l, w, random)
		for name, value := range truth {
			if math.Abs(seen[name]-value) > rehearsalError*value {
				return truth, false
			}
		}
	}
	if b.outage > 0 {
		// The figure is the time without a success, and the first answer takes a round trip.
		truth[unavailable] = (b.outage + b.delay).Seconds()
	}
	if b.missShare > 0 {
		truth[hitRatio] = 1 - b.missShare
	}
	return truth, true
}

// sideBySide returns the figures of two servers, and their ratios.
func sideBySide(first, second figures) figures {
	both := figures{}
	for _, name := range []string{throughput, p50, p99} {
		a, b := first[name], second[name]
		if a > 0 {
			both[ofFirst+name] = a
		}
		if b > 0 {
			both[ofSecond+name] = b
		}
		if a > 0 && b > 0 {
			both[ofRatio+name] = b / a
		}
	}
	return both
}
