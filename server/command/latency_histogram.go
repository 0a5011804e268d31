package command

import (
	"math/bits"
	"sync/atomic"
)

// Durations are counted in classes. Each range from 2^n to 2^(n+1) nanoseconds
// is divided into durationParts classes of equal width. A counted duration is
// thus known to within 1/16.
const (
	durationParts   = 16
	durationClasses = 40 * durationParts // up to 2.4 hours; the last class also counts all longer durations
)

// durations holds the number of a command's calls in each class of durations.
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

// addTimed counts a call that took nanos. If only some calls are timed, weight
// is the number of calls that this one represents.
func (s *CallStats) addTimed(nanos, weight int64) {
	s.Nanos.Add(nanos * weight)
	d := s.durations.Load()
	if d == nil {
		d = new(durations)
		if !s.durations.CompareAndSwap(nil, d) {
			d = s.durations.Load()
		}
	}
	d[durationClass(nanos)].Add(weight)
}

// durationsOf returns how many calls of a command there were in each class of
// durations, and in total. It adds up the counts of all event loops.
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
		if want -= n; want <= 0 {
			break
		}
	}
	return nanos
}

// latencyHistogram handles LATENCY HISTOGRAM. The reply says how many calls
// took at most 1, 2, 4, … microseconds. It leaves out a duration if the number
// of calls is the same as for the previous one. Of frequent commands, only some
// calls are timed, and each of them counts for several.
func latencyHistogram(c *Context) {
	var asked []*Command
	if len(c.Args) == 2 {
		asked = c.all
	}
	for _, name := range c.Args[2:] {
		cmd := c.named(name)
		if cmd == nil {
			continue
		}
		asked = append(asked, cmd)
		for i := range cmd.Subcommands {
			asked = append(asked, &cmd.Subcommands[i])
		}
	}
	var histograms []any
	for _, cmd := range asked {
		if counts, calls := c.durationsOf(cmd); calls > 0 && !c.latency.hidden.Load() {
			histograms = append(histograms, cmd.full, func() { c.histogram(&counts, calls) })
		}
	}
	c.Fields(histograms...)
}

// histogram replies with the histogram of one command. calls is the sum of
// counts.
func (c *Context) histogram(counts *[durationClasses]int64, calls int64) {
	var steps []any // durations and numbers of calls in turn
	class, sum := 0, int64(0)
	for micros := int64(1); sum < calls; micros *= 2 {
		before := sum
		for ; class < durationClasses && (classNanos(class) <= micros*1000 || class == durationClasses-1); class++ {
			sum += counts[class]
		}
		if sum > before {
			steps = append(steps, micros, sum)
		}
	}
	c.Fields("calls", calls, "histogram_usec", func() {
		c.Map(len(steps) / 2)
		c.replyWith(steps...)
	})
}
