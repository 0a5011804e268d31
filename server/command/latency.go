package command

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/lists"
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
	return []Command{{Name: "latency", Arity: -2, Subcommands: subs, Absent: map[string]string{"graph": "LATENCY HISTORY has the figures"}}}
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

// note records an event if it took at least as long as the threshold. If there
// are several in the same second, it keeps only the longest one.
func (m *latencyMonitor) note(event string, nowMillis, nanos int64) {
	if limit := m.thresholdNanos.Load(); limit == 0 || nanos < limit {
		return
	}
	s := spike{nowMillis / 1000, nanos / int64(time.Millisecond)}
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.events[event]
	if e == nil {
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

// latencyDoctor replies with the numbers of LATENCY LATEST in whole sentences.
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
