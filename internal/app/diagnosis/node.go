package diagnosis

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"slotbench/internal/load/stalls"
	"slotbench/internal/redis/inspect"
)

// node holds what is known of one node.
type node struct {
	*measurement
	*nodeLog
	index    int
	stalls   []*stall
	requests []stalls.Request // sampled, by the time of their replies
	median   time.Duration    // of the service time outside of stalls
	total    *tally
	usual    usual
	logged   map[loggedKey]int64 // the number of entries in the slow log
	slower   *finding            // why its requests take longer than those of other nodes throughout, or nil
	// stalledShare is the share of its time in short stalls, going by the requests that met one.
	stalledShare float64
}

// loggedKey is a command with one key, or with any if key is "".
type loggedKey struct{ command, key string }

// prepare finds what is usual for the node, once it has its stalls and requests.
func (n *node) prepare() {
	stalledFor := func(length time.Duration, span stalls.Span) bool {
		return slices.ContainsFunc(n.stallsIn(span), func(s *stall) bool { return s.Length() >= length })
	}
	slices.SortFunc(n.requests, func(a, b stalls.Request) int { return cmp.Compare(a.Done, b.Done) })
	n.median = serviceTime(0.5, slices.DeleteFunc(slices.Clone(n.requests), func(r stalls.Request) bool {
		return stalledFor(notableStall, stalls.Span{From: r.Written, Until: r.Done})
	}))
	var sent, met float64
	for _, r := range n.requests {
		sent += r.Weight
		if in := n.stallsIn(stalls.Span{From: r.Written, Until: r.Done}); len(in) > 0 && in[0].Length() < longStall {
			met += r.Weight
		}
	}
	n.stalledShare = met / max(1, sent)
	n.total = window(n.readings).sum()
	n.logged = map[loggedKey]int64{}
	var all, calm []*tally
	for i := 1; i < len(n.readings); i++ {
		r := &n.readings[i]
		for _, p := range r.pieces {
			n.logged[loggedKey{command: p.Command}]++
			if p.Key != "" {
				n.logged[loggedKey{p.Command, p.Key}]++
			}
		}
		if r.grown[elapsed] == 0 {
			continue
		}
		all = append(all, &r.tally)
		if !stalledFor(longStall, stalls.Span{From: n.readings[i-1].received + slack, Until: r.received}) {
			calm = append(calm, &r.tally)
		}
	}
	if len(calm) >= several {
		all = calm
	}
	n.usual = usualOf(all, n.total.commands)
	n.usual.calm = len(calm) >= several
}

// habit returns how often a command was slow, if that was in many of its calls or time and again
// with one key, and else 0. Stops of the process would hit commands and keys at random.
func (n *node) habit(e inspect.LogEntry) int64 {
	ofCommand, ofKey := n.logged[loggedKey{command: e.Command}], n.logged[loggedKey{e.Command, e.Key}]
	u := useOf(n.total.commands, e.Command)
	fillsTime := isLarge(u.unlogged(), n.total.time(elapsed)) // and so is hit by every stop
	if float64(ofCommand) >= largeShare*float64(u.calls) || (e.Key != "" && ofKey >= several && !fillsTime) {
		return ofCommand
	}
	return 0
}

// logs reports whether a call of a command that takes some time is known to reach the slow log,
// and to be read there.
func (n *node) logs(command string, took time.Duration) bool {
	from := time.Duration(n.settings.Int("slowlog-log-slower-than")) * time.Microsecond
	isRead := n.refused[inspect.SourceSlowLog] == nil && n.missed == 0 && useOf(n.total.commands, "SLOWLOG RESET").calls == 0
	return isRead && command != "EXEC" && from >= 0 && from <= took
}

// seesDisk reports whether the node would show a wait for its append-only file that is
// as long as d.
func (n *node) seesDisk(d time.Duration) bool {
	from := time.Duration(n.settings.Int("latency-monitor-threshold")) * time.Millisecond
	monitored := from > 0 && from <= d && n.refused[inspect.SourceLatency] == nil
	return (n.first.Info["aof_enabled"] != "" && !n.aof) || n.has(aofTime) || monitored || n.traits.OwnSettings
}

// answeredIn returns the sampled requests that the node answered in a span.
func (n *node) answeredIn(s stalls.Span) []stalls.Request {
	after := func(at time.Duration) int {
		return sort.Search(len(n.requests), func(i int) bool { return n.requests[i].Done > at })
	}
	return n.requests[after(s.From):after(s.Until)]
}

// stallsIn returns the node's stalls that overlap a span.
func (n *node) stallsIn(s stalls.Span) []*stall {
	first := sort.Search(len(n.stalls), func(i int) bool { return n.stalls[i].Until > s.From })
	last := sort.Search(len(n.stalls), func(i int) bool { return n.stalls[i].From >= s.Until })
	return n.stalls[first:max(first, last)]
}
