// Package throughput decides which requests count towards the throughput of a
// load, and over which time. It reads no clock.
//
// Dividing all replies by the time until the last one lets a single late reply
// lower the result. Counting only the replies that arrive while the load is
// offered penalises a distant target, for which a round trip's worth of requests
// is always in flight. So the window is the time in which the load was offered,
// and the requests in flight at its end count unless they are stragglers of a
// closed loop or the growing backlog of an open one.
package throughput

import (
	"math"

	"slotbench/internal/load/request"
)

const (
	// fullLoadShare is the share of its most requests in flight that a closed loop
	// must keep up to count as offering its load.
	fullLoadShare = 0.75
	// growthDeviations is the number of standard deviations by which a backlog must
	// rise to count as growing. Random arrivals make it a Poisson count.
	growthDeviations = 2
)

// Flow counts the requests of a load by when they were due and when they ended.
// The zero value is empty. It has a fixed size, and never allocates.
type Flow struct {
	// Dispersion is as in results.Iterations, if requests arrive in groups.
	Dispersion float64

	due, succeeded, failed series
	fastest                int64 // shortest response time of a successful request; 0: none
}

// Add counts n requests with the same timestamps. All steps of an iteration are due with the first.
func (f *Flow) Add(due, done, n int64, succeeded bool) {
	f.due.add(due, n)
	if !succeeded {
		f.failed.add(done, n)
		return
	}
	f.succeeded.add(done, n)
	f.noteResponse(done - due)
}

func (f *Flow) noteResponse(nanos int64) {
	if nanos > 0 && (f.fastest == 0 || nanos < f.fastest) {
		f.fastest = nanos
	}
}

// State is the content of a Flow, in a form that can be sent to another process.
type State struct {
	Due, Succeeded, Failed []Point
	FastestNanos           int64
}

// State returns the content of the flow.
func (f *Flow) State() State {
	return State{f.due.points(), f.succeeded.points(), f.failed.points(), f.fastest}
}

// Merge adds the content of another flow on the same clock.
func (f *Flow) Merge(from State) {
	f.due.merge(from.Due)
	f.succeeded.merge(from.Succeeded)
	f.failed.merge(from.Failed)
	f.noteResponse(from.FastestNanos)
}

// Window is the time over which a throughput is measured.
type Window struct {
	Nanos int64
	Late  int64 // successful requests that do not count
}

// Window returns the window of the load that has the tally t. closed tells a closed
// loop from an open one.
func (f *Flow) Window(t request.Tally, closed bool) Window {
	end := max(t.End, f.due.last())
	switch {
	case !closed && end > t.Origin:
		return f.openWindow(t.Origin, end)
	case t.Limited:
		end = min(end, f.fullLoadUntil())
	}
	w := f.closedWindow(t.Origin, end)
	w.Nanos -= f.idleStart(t.Origin, w)
	return w
}

// Until returns the window that ends at an instant, although the load went on.
func (f *Flow) Until(origin, end int64) Window {
	return Window{Nanos: end - origin, Late: f.succeeded.total - int64(math.Round(f.succeeded.upTo(end)))}
}

// LongestStall returns the longest time between two instants without a successful reply, less a round trip.
func (f *Flow) LongestStall(from, until int64) (nanos int64) {
	for _, p := range append(f.succeeded.points(), Point{At: until}) {
		at := min(p.At, until)
		nanos = max(nanos, at-from-f.fastest)
		from = at
	}
	return nanos
}

// idleStart returns for how long a closed loop's target was idle at the start of the
// window, because the first requests were still on their way. A distant target with a
// limit would otherwise lose a round trip of its throughput.
func (f *Flow) idleStart(origin int64, w Window) int64 {
	clients := f.due.upTo(origin + f.fastest/2) // no reply has caused a request yet
	var first float64                           // the replies up to the last of as many as there are clients
	for _, p := range f.succeeded.points() {
		if first += float64(p.Count); first < clients {
			continue
		}
		later := float64(f.succeeded.total-w.Late) - first
		if clients == 0 || later < first {
			return 0
		}
		took := p.At - origin
		atLaterPace := first / later * float64(w.Nanos-took)
		return min(max(0, took-int64(atLaterPace)), f.fastest) // a longer wait was a stall
	}
	return 0
}

// closedWindow extends the window past its end for as long as that raises the
// throughput, which is while replies keep arriving at the pace of the load. It
// always holds at least half of the replies.
func (f *Flow) closedWindow(origin, end int64) Window {
	all := f.succeeded.total
	best := Window{Nanos: max(0, end-origin), Late: all}
	var bestRate float64
	var count int64
	for _, p := range f.succeeded.points() {
		count += p.Count
		nanos := max(end, p.At) - origin
		if rate := float64(count) / float64(nanos); nanos > 0 && 2*count >= all && rate >= bestRate {
			best = Window{Nanos: nanos, Late: all - count}
			bestRate = rate
		}
	}
	return best
}

// fullLoadUntil returns when the clients of a closed loop began to run out of
// requests.
func (f *Flow) fullLoadUntil() int64 {
	points := f.succeeded.points()
	inFlight := make([]float64, len(points)) // just before each point
	var most float64
	for i, p := range points {
		inFlight[i] = f.due.upTo(p.At-1) - f.ended(p.At-1)
		most = max(most, inFlight[i])
	}
	for i := len(points) - 1; i >= 0; i-- {
		if inFlight[i] >= fullLoadShare*most {
			return points[i].At
		}
	}
	return math.MaxInt64
}

// openWindow leaves out the final backlog if it was growing. Slow replies alone cause
// a backlog that is as large in the middle of the load as at its end, whereas that of
// an overload doubles.
func (f *Flow) openWindow(origin, end int64) Window {
	backlog := func(at int64) float64 { return max(0, f.due.upTo(at)-f.ended(at+f.fastest)) }
	middle := backlog(origin + (end-origin)/2)
	final := backlog(end)
	w := Window{Nanos: end - origin}
	if final-middle > growthDeviations*math.Sqrt(max(1, f.Dispersion)*(final+middle)) {
		w.Late = f.succeeded.total - int64(math.Round(f.succeeded.upTo(end+f.fastest)))
	}
	return w
}

// ended returns the number of requests that had ended at an instant.
func (f *Flow) ended(at int64) float64 { return f.succeeded.upTo(at) + f.failed.upTo(at) }
