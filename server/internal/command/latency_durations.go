package command

import (
	"math/bits"
	"sync/atomic"
)

// Durations are counted in histogram buckets, called classes. Each range from
// 2^n to 2^(n+1) nanoseconds is divided into durationParts classes of equal
// width. A counted duration is thus known to within 1/16.
const (
	durationParts   = 16
	durationClasses = 40 * durationParts // up to 2.4 hours; the last class also counts all longer durations
)

// durations counts a command's calls by duration class.
type durations [durationClasses]atomic.Int64

// durationClass returns the class to which a duration belongs.
func durationClass(nanos int64) int {
	n := uint64(max(nanos, 1))
	power := bits.Len64(n) - 1
	if power < 4 { // below 16 ns, each nanosecond has a class of its own
		return int(n)
	}
	part := int(n>>(power-4)) & (durationParts - 1)
	return min((power-3)*durationParts+part, durationClasses-1)
}

// classNanos returns the longest duration that belongs to a class.
func classNanos(class int) int64 {
	if class < durationParts {
		return int64(class)
	}
	power, part := class/durationParts+3, class%durationParts
	return int64(durationParts+part+1)<<(power-4) - 1
}

// timedCalls holds the number of some calls and their total time.
type timedCalls struct{ calls, nanos atomic.Int64 }

func (t *timedCalls) reset() {
	t.calls.Store(0)
	t.nanos.Store(0)
}

// nanos returns the total time in the handler. A call that was not timed counts
// as the mean of the samples.
func (s *CallStats) nanos() int64 {
	mean := float64(s.samples.nanos.Load()) / float64(max(1, s.samples.calls.Load()))
	return s.exact.nanos.Load() + int64(mean*float64(max(0, s.Calls.Load()-s.exact.calls.Load())))
}

// addTimed counts a call that took nanos. If only some calls are timed, weight
// is the number of calls that this one represents.
func (s *CallStats) addTimed(nanos, weight int64) {
	sums := &s.samples
	if weight == 1 {
		sums = &s.exact
	}
	sums.calls.Add(weight)
	sums.nanos.Add(nanos * weight)
	d := s.durations.Load()
	if d == nil {
		d = new(durations)
		if !s.durations.CompareAndSwap(nil, d) {
			d = s.durations.Load()
		}
	}
	d[durationClass(nanos)].Add(weight)
}

// durationsOf returns a command's call count for each duration class, and the
// total. It adds up the counts of all event loops.
func (d *Dispatcher) durationsOf(cmd *Command) (counts [durationClasses]int64, calls int64) {
	for _, s := range d.allStats() {
		if own := s.calls[cmd.id].durations.Load(); own != nil {
			for class := range own {
				n := own[class].Load()
				counts[class] += n
				calls += n
			}
		}
	}
	return counts, calls
}

// percentile returns the duration that the given share of the calls did not
// exceed. share is between 0 and 1.
func percentile(counts *[durationClasses]int64, calls int64, share float64) (nanos int64) {
	want := int64(share * float64(calls))
	for class, n := range counts {
		if n == 0 {
			continue
		}
		nanos = classNanos(class)
		want -= n
		if want <= 0 {
			break
		}
	}
	return nanos
}
