package results

import (
	"slices"
	"sort"
)

// This file divides the response times of a run with migrations, by the time at which each
// request was due:
//
//	outside │ during │ rest │ during │ backlog │ outside
//	        ▲ the first slot opens   ▲ the last is handed over
//
// Slots that move back and forth rest between two moves. The backlog lasts as long as the slowest
// request of the migration took: at up to half of the peak throughput, the queue behind that
// request is gone by then. Rests and backlogs count only in the figures of the whole run.
//
// So do the requests that a migration redirects although they were not due in it. Clients learn of
// an atomic move only after the handover, and pay a round trip that is not usual outside a migration.
// But these requests can far outnumber those in the move, and would hide a stall there.

// edgeRole says what begins at an edge.
type edgeRole uint8

const (
	plainEdge edgeRole = iota
	migrationBegins
	migrationEnds
	faultBegins
)

// OpenMigration is OpenWindow for a migration, at the instant at which its first slot opens. Only
// one may be open at a time. Result.Outside leaves its requests out.
func (r *Recorder) OpenMigration(at int64) (number int) {
	return r.windows.open(at, 0, migrationBegins)
}

// RestMigration says that the open migration moves no slot from an instant on, or that it goes on.
func (r *Recorder) RestMigration(at int64, resting bool) {
	r.windows.mu.Lock()
	defer r.windows.mu.Unlock()
	r.windows.setResting(at, resting)
}

// setResting begins or ends a rest. The caller must hold w.mu.
func (w *windows) setResting(at int64, resting bool) {
	var rests []int64
	if earlier := w.rests.Load(); earlier != nil {
		rests = *earlier
	}
	if resting != (len(rests)%2 == 1) {
		w.rests.Store(new(append(rests, at))) // readers see only their own length
	}
}

// timed returns the distribution for the response time of a request in segment i, or nil if it was
// due in a rest, in a backlog, or before the migration that has redirected it.
func (w *windows) timed(s *shard, i int, due int64, redirected bool) *dist {
	switch {
	case i > 0 && w.roles[i-1] == migrationBegins && (due < w.edges[i-1].Load() || w.resting(i, due)):
		return nil
	case redirected:
		return s.segment(i).redirected
	case i == 0:
	case w.roles[i-1] == migrationEnds && due < w.edges[i-1].Load()+max(s.segment(i-1).response.max, s.segment(i-1).redirected.max):
		return nil
	}
	return s.segment(i).response
}

// redirectedIn returns the segment for a redirected request: that in which it was due, unless a
// migration began while it waited.
func (w *windows) redirectedIn(due int, done int64) int {
	for i := w.segment(done); i > due; i-- {
		if w.roles[i-1] == migrationBegins {
			return i
		}
	}
	return due
}

// assignRedirected gives each migration the redirects that follow it, with their outcomes but without their
// response times, up to the next migration or fault. Other redirected requests stay in their segments.
func (w *windows) assignRedirected(segments []*segmentShard) {
	var cause *segmentShard // the last of a migration
	for i, segment := range segments {
		switch {
		case w.inMigration(i):
			cause = segment
		case i > 0 && i <= int(w.set.Load()) && w.roles[i-1] == faultBegins && !w.dropped[i-1]:
			cause = nil
		case cause != nil:
			cause.redirects.merge(segment.redirects)
			cause.outcomes.merge(segment.redirectedOutcomes)
			segment.redirects = Redirects{}
			continue
		}
		segment.outcomes.merge(segment.redirectedOutcomes)
		segment.response.merge(segment.redirected)
		if segment.iterations != nil {
			segment.iterations.merge(segment.redirectedIterations)
		}
	}
}

// resting reports whether an instant in segment i lies between two moves of a migration.
func (w *windows) resting(i int, at int64) bool {
	if i == 0 || w.roles[i-1] == migrationEnds {
		return false
	}
	rests := w.rests.Load()
	return rests != nil && sort.Search(len(*rests), func(n int) bool { return (*rests)[n] > at })%2 == 1
}

// dividesRun reports whether the run had a migration, and all of them have their windows.
func (w *windows) dividesRun() bool {
	return w.refused == 0 && slices.ContainsFunc(w.spans, func(span windowSpan) bool { return span.migration })
}

// inMigration reports whether segment i lies in a migration.
func (w *windows) inMigration(i int) bool {
	return slices.ContainsFunc(w.spans, func(span windowSpan) bool {
		return span.migration && span.opened < i && (i <= span.closed || span.closed == stillOpen)
	})
}

// outside returns the response times outside all migrations, or nil if there was none.
func (w *windows) outside(segments []*segmentShard) *Latency {
	if !w.dividesRun() {
		return nil
	}
	sum := newDist()
	for i, segment := range segments {
		if !w.inMigration(i) {
			sum.merge(segment.response)
		}
	}
	return new(sum.latency())
}
