package foreignmoves

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/base/hdr"
	"slotbench/results"
)

// maxSlices limits a trail. It keeps the last minute as it came, or an hour to about 2 % of each slice's age.
const maxSlices = 600

// trail holds, in the order of time, the requests that are not yet known to be in a migration or outside.
type trail struct {
	slices  []slice
	stalls  stalls     // they outlast their slices
	until   time.Time  // the end of the last slice that was added
	scratch *period    // empty between calls
	cause   *Migration // the latest whose requests were settled; clients go on learning of it
}

// slice is a period that takes little memory.
type slice struct {
	counts
	bars, redirected []hdrhistogram.Bar

	iterations, redirectedIterations durations
}

// cut returns a period as a slice, and empties it.
func (p *period) cut() slice {
	s := slice{counts: p.counts, bars: hdr.Bars(p.response), redirected: hdr.Bars(p.redirected)}
	s.iterations.absorb(&p.iterations)
	s.redirectedIterations.absorb(&p.redirectedIterations)
	p.counts = counts{}
	p.response.Reset()
	p.redirected.Reset()
	return s
}

// append adds the slice that follows.
func (p *period) append(s slice) {
	p.add(s.counts)
	p.iterations.add(s.iterations)
	p.redirectedIterations.add(s.redirectedIterations)
	for _, bar := range s.bars {
		_ = p.response.RecordValues(bar.From, bar.Count) // cannot fail: it comes from the same range
	}
	for _, bar := range s.redirected {
		p.timeIn(p.redirected, bar.From, bar.Count)
	}
}

// add takes the requests that have ended since the last call, and empties their period.
func (t *trail) add(now time.Time, requests *period) {
	requests.from = t.until
	requests.until = now
	if t.until.IsZero() {
		requests.from = now
	}
	t.until = now
	t.stalls.note(now, requests.longest)
	t.slices = append(t.slices, requests.cut())
	if len(t.slices) > maxSlices {
		t.thin()
	}
}

// thin joins the two neighbours that are shortest for their age.
func (t *trail) thin() {
	best, least := 0, math.Inf(1)
	for i, next := range t.slices[1:] {
		from := t.slices[i].from
		if share := next.until.Sub(from).Seconds() / t.until.Sub(from).Seconds(); share < least {
			best, least = i, share
		}
	}
	t.scratch.append(t.slices[best])
	t.scratch.append(t.slices[best+1])
	t.slices = slices.Replace(t.slices, best, best+2, t.scratch.cut())
}

// since returns the counts of the slices that end after a time.
func (t *trail) since(at time.Time) (sum counts) {
	for _, s := range t.slices {
		if s.until.After(at) {
			sum.add(s.counts)
		}
	}
	return sum
}

// settle moves the oldest slices to a period, for as long as they belong there. Their redirects
// go to the migration that has caused them, if there is one. So do the times of the redirected
// requests that may have been due in it. Those of later ones count only for the whole run.
func (t *trail) settle(p *period, belongs func(slice) bool) {
	for len(t.slices) > 0 && belongs(t.slices[0]) {
		s, cause := t.slices[0], p
		if t.cause != nil && t.cause.redirectsAt(s.until) {
			cause = t.cause.during
		}
		cause.add(counts{redirects: s.redirects})
		wasDueLater := func(nanos int64) bool {
			return cause != p && !s.from.Add(-time.Duration(nanos)).Before(t.cause.lastMove)
		}
		for _, bar := range s.redirected {
			if !wasDueLater(bar.From) {
				cause.time(bar.From, bar.Count)
			}
		}
		maps.DeleteFunc(s.redirectedIterations.byNanos, func(nanos, _ int64) bool { return wasDueLater(nanos) })
		s.redirects = results.Redirects{}
		s.redirected = nil
		cause.iterations.absorb(&s.redirectedIterations)
		p.append(s)
		t.slices = t.slices[1:]
	}
}
