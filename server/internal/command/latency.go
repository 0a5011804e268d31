package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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

func latencyLatest(c *Context) {
	m := &c.latency
	m.mu.Lock()
	defer m.mu.Unlock()
	c.Array(len(m.events))
	for _, name := range m.names() {
		e := m.events[name]
		last := e.spikes[len(e.spikes)-1]
		c.Row(name, last.atSeconds, last.millis, e.maxMillis)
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
		c.Row(s.atSeconds, s.millis)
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
		c.ReplyWith(steps...)
	})
}
