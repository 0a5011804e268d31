package rehearse

import (
	"math"

	"slotbench/internal/base/lists"
)

// history records the progress of the moves of a rehearsal. Its times count from the first
// move of a big key, and its work is that of the rest.
type history struct {
	points     []progress
	moved      Volume
	seconds    float64 // until the last move
	bigSeconds float64 // until the big keys had moved

	// What the moves of the rest have taken.
	steps, trips  int
	restedSeconds float64
	smallSteps    []progress // time and work of atomic steps with one slot from each source
}

// progress is the state after a slot has moved.
type progress struct{ seconds, work float64 }

func (h *history) add(seconds float64, v Volume) {
	h.moved.add(v)
	h.seconds = seconds
	h.points = append(h.points, progress{seconds, h.moved.work()})
}

// at returns the last state that was reached by a time, which must not be before the first.
func (h *history) at(seconds float64) progress {
	last := h.points[0]
	for _, p := range h.points {
		if p.seconds <= seconds {
			last = p
		}
	}
	return last
}

// duration is an estimate of how long all moves take.
type duration struct {
	best, low, high float64
	throttled       float64 // the part of best in which the balancer only waits
}

// How the range of a duration follows from a history.
const (
	stretches    = 6    // of equal length, whose speeds are compared
	studentT     = 2.57 // for a 95 % interval from that many
	leastSpread  = 0.1  // two runs differ by as much, however steady each is
	sameInstant  = 0.01 // seconds; the slots of an atomic step arrive together
	finishedWork = 0.99 // share of the work from which nothing is left to extrapolate
)

// estimate extrapolates a history to the given work. The batches take a while to find
// their size, so the work that is left goes at the speed of the second half. It reports
// false if the history is too short to have a speed.
func (h *history) estimate(work float64) (d duration, ok bool) {
	if len(h.points) == 0 {
		return d, false
	}
	first, last := h.at(h.points[0].seconds+sameInstant), h.points[len(h.points)-1]
	half := h.at((first.seconds + last.seconds) / 2)
	d = duration{best: last.seconds, throttled: h.restedSeconds * work / last.work}
	further := 0.0
	if last.work < finishedWork*work {
		if last.work == half.work {
			return d, false
		}
		share := (work - last.work) / (last.work - half.work)
		further = share * (last.seconds - half.seconds)
	}
	// What is extrapolated rests on half of the stretches.
	own := 1 + max(leastSpread, h.spread(first, last))
	extrapolated := 1 + (own-1)*math.Sqrt2
	d.low = d.best/own + further/extrapolated
	d.high = d.best*own + further*extrapolated
	d.best += further
	return d, true
}

// spread returns half the width of the 95 % interval of the mean speed between two
// states, as a share of it.
func (h *history) spread(first, last progress) float64 {
	if last.work == first.work {
		return 0
	}
	shares := make([]float64, stretches) // of the work, as multiples of the mean
	before := first.work
	for i := range shares {
		reached := h.at(first.seconds + (last.seconds-first.seconds)*float64(i+1)/stretches + 1e-9).work
		shares[i] = (reached - before) * stretches / (last.work - first.work)
		before = reached
	}
	variance := lists.SumOf(shares, func(x float64) float64 { return (x - 1) * (x - 1) }) / (stretches - 1)
	return studentT * math.Sqrt(variance/stretches)
}

// stepSeconds returns what an atomic step takes apart from its keys: the line through the small
// steps and the mean one, at no work. It is 0 if the two are too alike to tell.
func (h *history) stepSeconds() float64 {
	if len(h.smallSteps) == 0 {
		return 0
	}
	seconds := lists.Median(lists.Map(h.smallSteps, func(p progress) float64 { return p.seconds }))
	mean := progress{(h.seconds - h.bigSeconds) / float64(h.steps), h.moved.work() / float64(h.steps)}
	part := h.smallSteps[0].work / mean.work
	if part > 0.5 {
		return 0
	}
	return min(max(0, (seconds-part*mean.seconds)/(1-part)), mean.seconds)
}

// inSteps corrects the estimate for some work, which the real cluster moves atomically in fewer
// steps than a small sample takes, but with a longer fork in each.
func (h *history) inSteps(d duration, work, steps, forkSeconds float64) duration {
	each := h.stepSeconds()
	assumed := float64(h.steps) * work / h.moved.work()
	with := func(seconds float64) float64 {
		return max(h.bigSeconds, seconds-assumed*each) + steps*(each+forkSeconds)
	}
	return duration{best: with(d.best), low: with(d.low), high: with(d.high)}
}

// Network describes the links between the real nodes, and to the balancer. Zero stands for loopback.
type Network struct {
	RTTSeconds     float64 `json:"rtt_seconds"`
	BytesPerSecond float64 `json:"bytes_per_second"`
}

// transfer returns how long the network takes to carry bytes. Keys are taken to be as
// large there as in memory, which is too much for most.
func (n Network) transfer(bytes float64) float64 {
	if n.BytesPerSecond == 0 {
		return 0
	}
	return bytes / n.BytesPerSecond
}

// over returns a duration with a network's delay. The time in which the mover only
// rested absorbs some of it, unless jitter makes the rests longer too.
func (d duration) over(delay float64) duration {
	added := max(0, delay-d.throttled)
	return duration{best: d.best + added, low: d.low + added, high: d.high + delay, throttled: max(0, d.throttled-delay)}
}

// pauseRange returns the range of the real pause, given the longest one of a sample. A long one
// is that of a key, and known within a factor of 2. Short ones are mostly the stalls of a
// machine, and were off by up to 6 (scripts/trials reshardings).
func pauseRange(seconds float64) (low, high float64) {
	const ofKeys, ofStalls, stallSeconds = 2, 6, 0.2
	return min(seconds/ofKeys, max(seconds/ofStalls, seconds-stallSeconds)), max(seconds*ofKeys, min(seconds*ofStalls, seconds+stallSeconds))
}
