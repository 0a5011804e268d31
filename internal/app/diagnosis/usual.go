package diagnosis

import (
	"math"
	"time"

	"slotbench/internal/base/lists"
)

// rate is the usual growth of a figure per nanosecond: its median over a node's intervals, and
// the median distance from that.
type rate struct{ median, spread float64 }

func rateOf(intervals []*tally, figure func(*tally) int64) rate {
	if len(intervals) < several {
		return rate{}
	}
	rates := lists.Map(intervals, func(t *tally) float64 { return float64(figure(t)) / float64(t.grown[elapsed]) })
	median := lists.Median(rates)
	return rate{median, lists.Median(lists.Map(rates, func(r float64) float64 { return math.Abs(r - median) }))}
}

// usual holds the rates of a node, against which the window of a stall is compared.
type usual struct {
	counters [numCounters]rate
	commands map[string]rate // of the time that the slow log lacks
	calls    map[string]rate
	untimed  rate // of the CPU time without timedWork
	calm     bool // they come from intervals without a long stall
}

func usualOf(intervals []*tally, commands []use) usual {
	u := usual{commands: map[string]rate{}, calls: map[string]rate{}}
	for c := range numCounters {
		u.counters[c] = rateOf(intervals, func(t *tally) int64 { return t.grown[c] })
	}
	for _, c := range commands {
		u.commands[c.name] = rateOf(intervals, func(t *tally) int64 { return int64(useOf(t.commands, c.name).unlogged()) })
		u.calls[c.name] = rateOf(intervals, func(t *tally) int64 { return useOf(t.commands, c.name).calls })
	}
	u.untimed = rateOf(intervals, func(t *tally) int64 { return max(0, t.grown[busyTime]-t.grown[timedWork]) })
	return u
}

// over returns the usual growth in the time of a tally.
func (r rate) over(t *tally) time.Duration { return scale(t.time(elapsed), r.median) }

// noise returns by how much the growth in the time of a tally may differ by chance.
func (r rate) noise(t *tally) time.Duration { return scale(t.time(elapsed), farLonger*r.spread) }

// excess returns by how much each counter of a tally certainly exceeds the usual.
func (u *usual) excess(t *tally) *tally {
	beyond := *t
	for c, r := range u.counters {
		beyond.grown[c] = max(0, t.grown[c]-int64(r.over(t)+r.noise(t)))
	}
	beyond.grown[elapsed] = t.grown[elapsed]
	return &beyond
}
