package command

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/lists"
)

// latencyCommands returns LATENCY and its subcommands.
func latencyCommands() []Command {
	const flags = Admin | NoScript | Loading | Stale
	subs := []Command{
		{Name: "latest", Arity: 2, Flags: flags, Run: latencyLatest},
		{Name: "history", Arity: 3, Flags: flags, Run: latencyHistory},
		{Name: "reset", Arity: -2, Flags: flags, Run: latencyReset},
		{Name: "histogram", Arity: -2, Flags: flags, Run: latencyHistogram},
		{Name: "doctor", Arity: 2, Flags: flags, Run: latencyDoctor},
	}
	return []Command{{Name: "latency", Arity: -2, Subcommands: subs, Absent: map[string]string{"graph": "use LATENCY HISTORY instead"}}}
}

// latencySpikes is the number of spikes that are kept for each event. A spike
// is an event that took at least as long as the setting
// latency-monitor-threshold.
const latencySpikes = 160

// These are the names of the events, as in Redis.
const (
	eventCommand       = "command"
	eventFastCommand   = "fast-command"
	eventExpireCycle   = "expire-cycle"
	eventEvictionCycle = "eviction-cycle"
)

// latencyMonitor records the events that took at least as long as
// latency-monitor-threshold.
type latencyMonitor struct {
	thresholdNanos atomic.Int64 // latency-monitor-threshold; 0: record nothing
	hidden         atomic.Bool  // latency-tracking is off, so the durations of commands are not shown

	mu     sync.Mutex
	events map[string]*latencyEvent
}

type latencyEvent struct {
	spikes    []spike // oldest first; at most one for each second
	maxMillis int64   // the longest spike so far
}

type spike struct{ atSeconds, millis int64 }

// SetLatencyThreshold sets the value of latency-monitor-threshold. 0 switches
// the monitor off.
func (d *Dispatcher) SetLatencyThreshold(millis int) {
	d.latency.thresholdNanos.Store(min(int64(millis), math.MaxInt64/int64(time.Millisecond)) * int64(time.Millisecond))
}

// SetLatencyTracking sets the value of latency-tracking. If it is off, LATENCY
// HISTOGRAM and INFO latencystats show no durations.
func (d *Dispatcher) SetLatencyTracking(on bool) { d.latency.hidden.Store(!on) }

// note records an event if it took at least as long as the threshold. Of
// several spikes in the same second, it keeps only the longest.
func (m *latencyMonitor) note(event string, nowMillis, nanos int64) {
	if limit := m.thresholdNanos.Load(); limit == 0 || nanos < limit {
		return
	}
	s := spike{nowMillis / 1000, nanos / int64(time.Millisecond)}
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.events[event]
	if e == nil {
		if m.events == nil {
			m.events = make(map[string]*latencyEvent)
		}
		e = new(latencyEvent)
		m.events[event] = e
	}
	e.maxMillis = max(e.maxMillis, s.millis)
	if n := len(e.spikes); n > 0 && e.spikes[n-1].atSeconds == s.atSeconds {
		e.spikes[n-1].millis = max(e.spikes[n-1].millis, s.millis)
		return
	}
	if len(e.spikes) == latencySpikes {
		e.spikes = append(e.spikes[:0], e.spikes[1:]...)
	}
	e.spikes = append(e.spikes, s)
}

// noteLatency records a command if it took at least as long as the threshold.
// nanos is its duration.
func (c *Context) noteLatency(cmd *Command, nanos int64) {
	event := eventCommand
	if cmd.Flags&Fast != 0 {
		event = eventFastCommand
	}
	c.latency.note(event, c.NowMillis, nanos)
}

// NoteExpiry must be called after a background sweep that deletes expired keys.
// nanos is the duration of the sweep.
func (d *Dispatcher) NoteExpiry(nowMillis, nanos int64) {
	d.vitals.expiryNanos.Add(nanos)
	d.latency.note(eventExpireCycle, nowMillis, nanos)
}

// names returns the names of all events that have spikes, in order.
func (m *latencyMonitor) names() []string { return slices.Sorted(maps.Keys(m.events)) }

func latencyLatest(c *Context) {
	m := &c.latency
	m.mu.Lock()
	defer m.mu.Unlock()
	c.Array(len(m.events))
	for _, name := range m.names() {
		e := m.events[name]
		last := e.spikes[len(e.spikes)-1]
		c.row(name, last.atSeconds, last.millis, e.maxMillis)
	}
}

func latencyHistory(c *Context) {
	m := &c.latency
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.events[string(c.Args[2])]
	if e == nil {
		c.Array(0)
		return
	}
	c.Array(len(e.spikes))
	for _, s := range e.spikes {
		c.row(s.atSeconds, s.millis)
	}
}

func latencyReset(c *Context) {
	m := &c.latency
	m.mu.Lock()
	defer m.mu.Unlock()
	before := len(m.events)
	if len(c.Args) == 2 {
		clear(m.events)
	}
	for _, name := range c.Args[2:] {
		delete(m.events, string(name))
	}
	c.Int(int64(before - len(m.events)))
}

// latencyDoctor replies with the numbers of LATENCY LATEST as prose.
func latencyDoctor(c *Context) {
	m := &c.latency
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.thresholdNanos.Load() == 0:
		c.Verbatim("Latency spikes are not recorded. CONFIG SET latency-monitor-threshold <milliseconds> records events that take at least that long.\n")
		return
	case len(m.events) == 0:
		c.Verbatim("No latency spikes were recorded.\n")
		return
	}
	var text strings.Builder
	for _, name := range m.names() {
		e := m.events[name]
		sum := lists.SumOf(e.spikes, func(s spike) int64 { return s.millis })
		highest := slices.MaxFunc(e.spikes, func(a, b spike) int { return cmp.Compare(a.millis, b.millis) })
		fmt.Fprintf(&text, "%s: %d spikes, %d ms on average, the highest %d ms at %d, %d ms ever.\n",
			name, len(e.spikes), sum/int64(len(e.spikes)), highest.millis, highest.atSeconds, e.maxMillis)
	}
	text.WriteString("SLOWLOG GET shows which commands were slow. Usual causes are large collections and commands with many keys.\n")
	c.Verbatim(text.String())
}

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

// latencyHistogram handles LATENCY HISTOGRAM. The reply says how many calls
// took at most 1, 2, 4, … microseconds. It omits a bucket whose cumulative
// count equals that of the previous bucket. Frequent commands are sampled, so
// each timed call stands for several calls.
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
	var steps []any // alternating durations and call counts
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
