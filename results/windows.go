package results

import (
	"sync"
	"sync/atomic"
)

// windows divides the run into time spans with their own response times, such
// as migrations. Windows may overlap. Their beginnings and ends are the edges,
// which divide the run into segments: segment i holds the requests due from
// edge i-1 (or the beginning) to edge i.
type windows struct {
	mu      sync.Mutex // held while opening or closing a window
	refused int        // number of windows beyond MaxWindows
	spans   []windowSpan
	edges   [2 * MaxWindows]atomic.Int64
	times   [2 * MaxWindows]int64 // the edges' timestamps without the lead; used for lengths and rates
	set     atomic.Int32          // number of valid edges; they are ascending and never change
	dropped [2 * MaxWindows]bool  // edges of dropped windows, which no longer divide the run

	roles [2 * MaxWindows]edgeRole // set before the edge becomes valid
	// rests holds the instants at which migrations stopped and went on, in turn. It only grows.
	rests atomic.Pointer[[]int64]
	// restsUnknown is set if other processes have recorded requests. They learn only of the edges.
	restsUnknown bool
}

// windowSpan holds the indices of a window's edges.
type windowSpan struct {
	opened, closed int
	dropped        bool
	migration      bool
}

// stillOpen is the index of the closing edge while a window is open.
const stillOpen = -1

// NoWindow is the number that OpenWindow returns if it could not open a window.
const NoWindow = -1

// segment returns the segment in which a request was due.
func (w *windows) segment(due int64) int {
	for i := int(w.set.Load()); i > 0; i-- {
		if due >= w.edges[i-1].Load() {
			return i
		}
	}
	return 0
}

// OpenWindow begins a window at the given instant on the run clock, usually the
// current one. The result is the window's number for CloseWindow, or
// NoWindow if there are already MaxWindows.
//
// The window holds requests that are recorded after the call. They must be due
// after the window's beginning, or at most lead nanoseconds earlier. With a
// lead, the window also includes requests that were sent but not yet answered.
// The lead does not lengthen the window, since most requests due during it have
// already been recorded. A lead marks a fault, whose redirects no earlier migration has caused.
func (r *Recorder) OpenWindow(at, lead int64) (number int) {
	if lead > 0 {
		return r.windows.open(at, lead, faultBegins)
	}
	return r.windows.open(at, lead, plainEdge)
}

func (w *windows) open(at, lead int64, role edgeRole) (number int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.spans) == MaxWindows {
		w.refused++
		return NoWindow
	}
	w.spans = append(w.spans, windowSpan{opened: w.edge(at, lead, role), closed: stillOpen, migration: role == migrationBegins})
	return len(w.spans) - 1
}

// CloseWindow ends a window at the given time. It does nothing if the window is
// not open.
func (r *Recorder) CloseWindow(number int, at int64) {
	w := &r.windows
	w.mu.Lock()
	defer w.mu.Unlock()
	if number < 0 || number >= len(w.spans) || w.spans[number].closed != stillOpen {
		return
	}
	role := plainEdge
	if w.spans[number].migration {
		role = migrationEnds
		w.endRests(at)
	}
	w.spans[number].closed = w.edge(at, 0, role)
}

// DropWindow removes a window that is no longer needed, such as an outage that
// was too short to count. The periods before and after other windows then extend
// past its edges. The window's result stays in the list, but is empty.
func (r *Recorder) DropWindow(number int) {
	w := &r.windows
	w.mu.Lock()
	defer w.mu.Unlock()
	if number < 0 || number >= len(w.spans) {
		return
	}
	span := &w.spans[number]
	span.dropped, w.dropped[span.opened] = true, true
	if span.closed != stillOpen {
		w.dropped[span.closed] = true
	}
}

// next returns the nearest edge that was not dropped. It searches from index i
// in the direction of step, which is 1 or -1.
func (w *windows) next(i, step int) int {
	for i >= 0 && i < int(w.set.Load()) && w.dropped[i] {
		i += step
	}
	return i
}

// edge adds an edge and returns its index. The edge is never earlier than the
// last one. The caller must hold w.mu.
func (w *windows) edge(at, lead int64, role edgeRole) int {
	n := int(w.set.Load())
	due := max(0, at-lead)
	if n > 0 {
		at, due = max(at, w.times[n-1]), max(due, w.edges[n-1].Load())
	}
	w.edges[n].Store(due)
	w.times[n] = at
	w.roles[n] = role
	w.set.Store(int32(n + 1))
	return n
}

// Window holds the figures of the requests that were due in one part of the
// run.
type Window struct {
	AtSeconds float64  `json:"at_seconds"` // when it began, from the start of the measurement
	Seconds   float64  `json:"seconds"`
	Requests  int64    `json:"requests"`    // requests due in the window
	Errors    int64    `json:"errors"`      // failed requests among them
	OpsPerSec float64  `json:"ops_per_sec"` // successful requests per second
	Samples   int64    `json:"samples"`     // number of response times
	P50US     *float64 `json:"p50_us"`      // response time; null: fewer than MinWindowSamples, or around a migration MinMedianSamples
	P99US     *float64 `json:"p99_us"`
	MaxUS     *float64 `json:"max_us"` // null: no sample
	HitRatio  *float64 `json:"hit_ratio"`

	LowerBounds LowerBounds `json:"lower_bounds_from_us,omitempty" csv:"-"`
	// Iterations holds the durations of the iterations, however few. It is nil if there were none.
	Iterations *Latency `json:"iteration_us,omitempty" csv:"-"`
	// Outcomes holds the named replies, as in Totals. Those of a migration include the requests that it redirected later.
	Outcomes []OutcomeCount `json:"outcomes,omitempty" csv:"-"`
	// ServedPerSec is the throughput by the time of the replies, as in Throughputs. Only the
	// periods of a migration have it.
	ServedPerSec *float64 `json:"served_per_sec,omitempty" csv:"-"`
}

// EventWindow is a window with the periods before and after it. Each period
// extends to the nearest edge of another window.
type EventWindow struct {
	OpenedAt, ClosedAt    int64 // instants on the run clock; ClosedAt is 0 if the window was never closed
	Before, During, After Window
	// Redirects counts those of the requests due in the window, and for a migration those after
	// it too, when clients learn the new owners. It is null if the driver hides them.
	Redirects *Redirects

	byNode *nodePeriods // see Roles
}

// maxLateShare is the share of a period's replies that may come after the load, without leaving
// its throughput by node unknown. Nobody counts from which nodes they come.
const maxLateShare = 0.01

// windowResults computes the windows from the merged shard. The run lasted
// from origin to end, and late is Totals.Late. A window that was still open ends with the run.
func (r *Recorder) windowResults(m *shard, origin, end, late int64) []EventWindow {
	segments := m.segments
	w := &r.windows
	set := int(w.set.Load())
	edge := func(i int) int64 {
		switch {
		case i < 0:
			return origin
		case i < set:
			return w.times[i]
		}
		return max(end, origin)
	}
	within := func(i int) int64 { return min(edge(i), max(end, origin)) }
	// stretch returns the sum of the segments between two edges. For a migration, it also fills byNode.
	stretch := func(span windowSpan, first, last int, byNode *nodePeriod) (Window, Redirects) {
		sum := m.newSegment()
		for i := first + 1; i <= last && i < len(segments); i++ {
			sum.merge(segments[i])
		}
		from, to := within(first), within(last)
		window := sum.window(from-origin, to-from)
		seconds := window.Seconds - (w.restSeconds(to) - w.restSeconds(from))
		window.Outcomes = r.outcomes(sum.outcomes, seconds)
		if span.migration && seconds > 0 {
			inTime := sum.served
			if to >= end {
				inTime = max(0, servedFrom(segments, first+1)-late)
			}
			if window.Samples >= MinMedianSamples {
				window.P50US = new(float64(sum.response.quantile(50)) / 1e3)
			}
			window.ServedPerSec = new(perSecond(inTime, seconds))
			byNode.nodeSpans = sum.byNode
			if float64(sum.served-inTime) <= maxLateShare*float64(sum.served) {
				byNode.seconds = seconds
			}
		}
		return window, sum.redirects
	}
	var all []EventWindow
	for _, span := range w.spans {
		if span.dropped {
			all = append(all, EventWindow{})
			continue
		}
		result := EventWindow{OpenedAt: edge(span.opened)}
		byNode := &nodePeriods{}
		if r.options.ByNode {
			result.byNode = byNode
		}
		result.Before, _ = stretch(span, w.next(span.opened-1, -1), span.opened, &byNode.before)
		closed := set
		if span.closed != stillOpen {
			closed = span.closed
			result.ClosedAt = edge(closed)
			result.After, _ = stretch(span, closed, w.next(closed+1, 1), &byNode.after)
		}
		var redirects Redirects
		result.During, redirects = stretch(span, span.opened, closed, &byNode.during)
		if !r.options.HideRedirects {
			result.Redirects = &redirects
		}
		all = append(all, result)
	}
	return all
}

// servedFrom counts the requests that succeeded from the beginning of a segment on.
func servedFrom(segments []*segmentShard, first int) (served int64) {
	for i := first; i < len(segments); i++ {
		served += segments[i].served
	}
	return served
}

// window converts a segment to a Window for the run record. Both parameters are
// in nanoseconds.
func (s *segmentShard) window(at, length int64) Window {
	w := Window{
		AtSeconds: float64(at) / 1e9, Seconds: max(0, float64(length)/1e9),
		Requests: s.requests, Errors: s.errors, Samples: s.response.n,
		OpsPerSec: perSecond(s.requests-s.errors, float64(length)/1e9),
		HitRatio:  s.reads.ratio(),

		LowerBounds: lowerBounds(s.response.unanswered, s.response.n, s.response.quantile),
	}
	micros := func(nanos int64) *float64 { return new(float64(nanos) / 1e3) }
	if w.Samples > 0 {
		w.MaxUS = micros(s.response.max)
	}
	if w.Samples >= MinWindowSamples {
		w.P50US, w.P99US = micros(s.response.quantile(50)), micros(s.response.quantile(99))
	}
	if d := s.iterations; d != nil && d.n > 0 {
		w.Iterations = new(d.latency())
	}
	return w
}

func (s *segmentShard) merge(from *segmentShard) {
	s.requests += from.requests
	s.errors += from.errors
	s.served += from.served
	s.reads.merge(from.reads)
	s.response.merge(from.response)
	s.redirected.merge(from.redirected)
	s.redirects.merge(from.redirects)
	s.byNode.merge(&from.byNode)
	s.outcomes.merge(from.outcomes)
	s.redirectedOutcomes.merge(from.redirectedOutcomes)
	if s.iterations != nil {
		s.iterations.merge(from.iterations)
		s.redirectedIterations.merge(from.redirectedIterations)
	}
}
