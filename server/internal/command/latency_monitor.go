package command

import (
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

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
