package diagnosis

import (
	"sort"
	"time"

	"slotbench/internal/load/stalls"
)

// window is the time between two readings of a node: the first and the last of the slice.
// An empty window knows nothing.
type window []reading

// around returns the smallest window that certainly holds a stall.
func (l *nodeLog) around(s stalls.Span) window {
	first := sort.Search(len(l.readings), func(i int) bool { return l.readings[i].received > s.From }) - 1
	last := sort.Search(len(l.readings), func(i int) bool { return l.readings[i].sent >= s.Until })
	if first < 0 || last == len(l.readings) {
		return nil
	}
	return l.readings[first : last+1]
}

// readingAfter returns the first reading that was answered at or after a time, or nil.
func (l *nodeLog) readingAfter(at time.Duration) *reading {
	i := sort.Search(len(l.readings), func(i int) bool { return l.readings[i].received >= at })
	if i == 0 || i == len(l.readings) {
		return nil
	}
	return &l.readings[i]
}

// inner returns the readings whose commands and entries belong to the window.
func (w window) inner() []reading { return w[min(1, len(w)):] }

func (w window) last() *reading { return &w[len(w)-1] }

// span returns the time between the replies to the window's two readings.
func (w window) span() stalls.Span { return stalls.Span{From: w[0].received, Until: w.last().received} }

// sum returns what the node has counted in the window.
func (w window) sum() *tally {
	var t tally
	for i := range w.inner() {
		t.add(&w.inner()[i].tally)
	}
	return &t
}

// serverClock converts this machine's times to those of a node.
type serverClock struct {
	at    time.Duration // a time here
	there time.Time     // the same time on the node; zero if unknown
	trip  time.Duration // of the reading that has shown it
}

// margin allows for a coarse clock on the node too.
func (c serverClock) margin() time.Duration { return c.trip + notableStall }

// clockNear returns the node's clock as the quickest of the readings around a time shows it.
func (l *nodeLog) clockNear(at time.Duration) (c serverClock) {
	i := sort.Search(len(l.readings), func(i int) bool { return l.readings[i].received > at })
	for _, r := range l.readings[max(0, i-several):min(len(l.readings), i+several)] {
		if trip := r.received - r.sent; !r.serverTime.IsZero() && (c.there.IsZero() || trip < c.trip) {
			c = serverClock{r.sent + trip/2, r.serverTime, trip}
		}
	}
	return c
}

// mayHold reports whether a whole second of the node's clock can lie in a span.
func (c serverClock) mayHold(s stalls.Span, second int64) bool {
	return c.there.Add(s.From-c.at-c.margin()).Unix() <= second && second <= c.there.Add(s.Until-c.at+c.margin()).Unix()
}
