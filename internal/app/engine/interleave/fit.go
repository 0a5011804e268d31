package interleave

import (
	"fmt"
	"math"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// sliceFit decides whether slices are long enough for all systems. It is pure.
//
// Between its slices a system gets no requests. That hides what lasts beyond the
// end of a slice, so slices are too short for a system that
//
//   - answers slowly: a slice then consists mostly of its beginning and its end.
//   - overruns its slices, because it stalls or has a backlog. Charging it for
//     the overruns is no remedy: a stall that begins in another system's slice
//     reaches into its own too, so it would pay for more than its share.
//   - gains from its rests, as under a CPU quota or a rate limit that allows
//     bursts. An endurance slice, one that is far longer than the others, shows
//     that.
//
// A shared machine makes systems overrun too. So sliceFit subtracts what the
// machine is known to have caused, and tolerates more if all sides suffer
// alike.
type sliceFit struct {
	length time.Duration // of a slice
	sides  []sideFit
	judged int  // number of slices of a side at the last judgement
	urgent bool // a side has stalled for long since then
}

// sideFit holds what the slices so far have shown about a system.
type sideFit struct {
	closed bool // its load is a closed loop
	ends   []sliceEnd
	// fatigue holds a factor for each endurance slice: its mean response time,
	// divided by that in the measured slices of the same start.
	fatigue []float64
}

// sliceEnd describes how a slice ended.
type sliceEnd struct {
	overrun time.Duration // from the end of the slice to its last answer
	holdup  time.Duration // how much of that the machine may have caused
	fastest time.Duration // the system's shortest response time so far
}

// The limits for slow answers.
const (
	fewResponses  = 5   // a slice is too short if it spans fewer usual response times
	manyDelays    = 20  // a lengthened slice spans this many response times or stalls
	settledSlices = 100 // with fewer slices, slow answers may be due to one burst of another process
	fewSlices     = 8   // with fewer slices, a median says nothing
)

// The limits for overruns. Shares are those of a side's time.
const (
	leastStall   = time.Millisecond       // a shorter overrun is ignored
	longStall    = 50 * time.Millisecond  // longer than a scheduler lets a thread wait; two of them are no accident
	certainStall = 200 * time.Millisecond // one of them is enough
	longShare    = 0.005                  // tolerated share of long stalls
	ownShare     = 0.01                   // tolerated share of overruns beyond that of the most punctual side
	ownSureness  = 4.5                    // standard deviations by which the sides must differ; strict, since it is tested often
	commonShare  = 0.08                   // tolerated share of overruns that all sides have alike
	commonTime   = time.Second            // a side's time from which commonShare applies
	aimedShare   = 0.0025                 // the share that lengthened slices aim at
)

// The limits for endurance slices.
const (
	leastEndurance  = time.Second
	enduranceSlices = 4 // an endurance slice is at least as long as this many slices
	tiredTimes      = 3 // a system must tire in this many starts in a row, since noise can slow it in one
	// A system tires if its mean response time grows by these factors more than
	// that of the others. In a closed loop that is the loss of throughput. In an open
	// loop the time keeps growing once a system falls behind, so that factor is not a
	// measured one: it only has to be well above the noise of a mean.
	tiredClosed = 1.2
	tiredOpen   = 3.0
	tiredAlike  = 1.5 // in a closed loop, whatever the others do
)

// TooShort says why slices are too short for a system.
type TooShort struct {
	Side   int
	Reason string        // what the system does, such as "stalls for up to 400 ms"
	Needs  time.Duration // the length of slices that would be long enough; Endless if there is none
	Stall  time.Duration // the longest stall; 0 if the reason is another
}

// Endless is the length of the slices that a system needs if it gains from any
// rest.
const Endless = time.Duration(math.MaxInt64)

// Sentence says why the slices of a plan are too short.
func (m *TooShort) Sentence(plan *Plan) string {
	return fmt.Sprintf("time slices of %s are too short for %s, which %s", plan.Length, plan.Sides[m.Side], m.Reason)
}

// add notes how a slice of a side ended.
func (f *sliceFit) add(side int, closed bool, end sliceEnd) {
	s := &f.sides[side]
	s.closed = closed
	s.ends = append(s.ends, end)
	f.urgent = f.urgent || end.overrun-end.holdup >= longStall
}

// judge returns the finding that needs the longest slices, or nil if there is
// none. It is called after each group of slices; last is true after the last
// group of a start. To save time, it mostly looks only once in fewSlices calls.
func (f *sliceFit) judge(last bool) (worst *TooShort) {
	taken := len(f.sides[0].ends)
	due := last || f.urgent || taken >= f.judged+fewSlices
	if taken == 0 || !due {
		return nil
	}
	f.judged = taken
	f.urgent = false
	all := make([]overruns, len(f.sides))
	for i := range f.sides {
		all[i] = f.sides[i].overruns()
	}
	for i := range f.sides {
		for _, m := range []*TooShort{f.slow(&f.sides[i]), f.stalls(all, i), f.tires(i)} {
			if m != nil && (worst == nil || m.Needs > worst.Needs) {
				m.Side = i
				worst = m
			}
		}
	}
	return worst
}

// slow finds a system whose usual answer takes too much of a slice. In a closed
// loop, the usual overrun is up to one response time. An open loop needs no
// such test, since its requests do not wait for answers.
func (f *sliceFit) slow(s *sideFit) *TooShort {
	if !s.closed || len(s.ends) < fewSlices {
		return nil
	}
	usual := s.usualOverrun()
	own := lists.Median(lists.Map(s.ends, func(e sliceEnd) time.Duration { return e.overrun - e.holdup }))
	quickEnough := usual*fewResponses <= f.length
	mayBeNoise := len(s.ends) < settledSlices && own <= f.length
	if quickEnough || mayBeNoise {
		return nil
	}
	return &TooShort{Reason: "takes " + roughly(usual) + " or more to answer", Needs: manyDelays * usual}
}

func (s *sideFit) usualOverrun() time.Duration {
	return lists.Median(lists.Map(s.ends, func(e sliceEnd) time.Duration { return e.overrun }))
}

// overruns adds up the overruns of a side that neither the machine nor the
// normal time of an answer explains. All times are in seconds.
type overruns struct {
	sum, squares float64
	longest      float64
	longSum      float64 // of those of at least longStall
	longCount    int
}

func (s *sideFit) overruns() (o overruns) {
	usual := s.usualOverrun()
	for _, end := range s.ends {
		normal := end.fastest
		if s.closed { // a closed loop always has a queue
			normal = 2 * max(usual, end.fastest)
		}
		excess := end.overrun - end.holdup - normal
		if excess < leastStall {
			continue
		}
		seconds := excess.Seconds()
		o.sum += seconds
		o.squares += seconds * seconds
		o.longest = max(o.longest, seconds)
		if excess >= longStall {
			o.longSum += seconds
			o.longCount++
		}
	}
	return o
}

// stalls finds a system that overruns its slices: for long, or more than
// another system does, or very often.
func (f *sliceFit) stalls(all []overruns, side int) *TooShort {
	o := all[side]
	spent := (time.Duration(len(f.sides[side].ends)) * f.length).Seconds()
	noAccident := o.longCount > 1 || o.longest >= certainStall.Seconds()
	stallsLong := noAccident && o.longSum > longShare*spent
	worseThanAnother := slices.ContainsFunc(all, func(other overruns) bool {
		more := o.sum - other.sum
		significant := more > ownSureness*math.Sqrt(o.squares+other.squares)
		return significant && more > ownShare*spent
	})
	overrunsOften := spent >= commonTime.Seconds() && o.sum-o.longest > commonShare*spent
	if !stallsLong && !worseThanAnother && !overrunsOften {
		return nil
	}
	// The mean is weighted by length, so that the stalls that cost the most time decide.
	typical := fromSeconds(o.squares / o.sum)
	m := &TooShort{Stall: fromSeconds(o.longest), Needs: max(manyDelays*typical, fromSeconds(f.length.Seconds()*o.sum/spent/aimedShare))}
	m.Reason = "stalls for up to " + roughly(m.Stall)
	if !f.sides[side].closed {
		m.Reason = "stalls or does not keep up, and falls up to " + roughly(m.Stall) + " behind"
	}
	return m
}

// tires finds a system that was slower in each of tiredTimes endurance slices.
func (f *sliceFit) tires(side int) *TooShort {
	if len(f.sides[side].fatigue) < tiredTimes || !f.alwaysTired(side) {
		return nil
	}
	return &TooShort{Reason: "is slower without the rests between them, as under a quota or a rate limit", Needs: Endless}
}

// alwaysTired reports whether a side has tired in every endurance slice so far.
func (f *sliceFit) alwaysTired(side int) bool {
	s := &f.sides[side]
	for start, factor := range s.fatigue {
		least := factor
		for _, other := range f.sides {
			if start < len(other.fatigue) {
				least = min(least, other.fatigue[start])
			}
		}
		beyond := factor / max(1, least)
		tired := beyond > tiredOpen
		if s.closed {
			tired = beyond > tiredClosed || factor > tiredAlike
		}
		if !tired {
			return false
		}
	}
	return true
}

// doubtsEndurance reports whether the next start needs endurance slices: some
// system has not yet got through one without tiring.
func (f *sliceFit) doubtsEndurance() bool {
	for side := range f.sides {
		if f.alwaysTired(side) {
			return true
		}
	}
	return false
}

// enduranceLength returns the length of an endurance slice.
func (f *sliceFit) enduranceLength() time.Duration {
	return max(leastEndurance, enduranceSlices*f.length)
}

func fromSeconds(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

func roughly(d time.Duration) string { return human.Seconds(d.Seconds()) }
