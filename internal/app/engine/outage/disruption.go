package outage

import (
	"cmp"
	"maps"
	"slices"
)

// Disruption is a period in which requests to the slots of a Part failed or had
// to wait.
type Disruption struct {
	First, Last int64 // when the first and the last failed request were sent; not valid if none failed
	// From and Until are the start and end of the longest gap without a
	// successful request. The gap begins at the end of the previous
	// successful request, or when a request began to wait if that is later.
	// It ends when a request succeeds again. Both are 0 if there is no gap.
	From, Until int64
	Unfinished  bool  // the load ended before the gap did
	ReadsServed bool  // reads succeeded in the gap, while writes were refused
	SlotNanos   int64 // longest outage of any one slot (a lower bound)
	Failed      int64
	Unanswered  int64 // number of failed requests that no server answered
	Kinds       map[string]int64

	// Chain is the longest series of gaps through which the same request has waited. It is zero if
	// none has waited through several. See Chained.
	Chain Span
}

// Span is a period on the load driver's clock.
type Span struct{ From, Until int64 }

func (s Span) nanos() int64 { return s.Until - s.From }

// Nanos returns how long the slots were unavailable. If only individual slots
// failed, it returns the longest outage of any one slot.
func (s *Disruption) Nanos() int64 { return max(s.Until-s.From, s.SlotNanos) }

// weight returns the length by which disruptions compete for a place in a track.
// One with failed requests outweighs short waits.
func (s *Disruption) weight() int64 {
	if s.Failed == 0 {
		return s.Nanos()
	}
	return int64(Quiet) + s.Last - s.First
}

// begun and ended return the start and end of the whole disruption.
func (s *Disruption) begun() int64 {
	switch {
	case s.Failed == 0:
		return s.From
	case s.Until == 0:
		return s.First
	}
	return min(s.First, s.From)
}

func (s *Disruption) ended() int64 {
	if s.Failed == 0 {
		return s.Until
	}
	return max(s.Last, s.Until)
}

// WhileFailing returns the disruption with its gap limited to the time in which
// requests failed. Clients that all wait for one node send nothing to the
// others, so only failures show that another node was unavailable too.
func (s Disruption) WhileFailing() Disruption {
	s.From = max(s.From, s.First)
	s.Until = max(s.From, min(s.Until, s.Last))
	return s
}

// Chained returns the disruption with its gap extended until the requests that waited in it were
// served. A primary that thaws answers a few requests before it learns that it was replaced, which ends
// the gap. The others are redirected, and go on waiting if its successor has stalled too.
//
// A command that blocks by itself also waits through several gaps, so this is not for a load that has any.
func (s Disruption) Chained() Disruption {
	switch overlaps := s.Chain.From < s.Until && s.From < s.Chain.Until; {
	case overlaps:
		s.From = min(s.From, s.Chain.From)
		s.Until = max(s.Until, s.Chain.Until)
	case s.Chain.nanos() > s.Nanos() && !s.Unfinished:
		s.From = s.Chain.From
		s.Until = s.Chain.Until
	}
	return s
}

// Part holds what clients saw of slots that fail and recover together: those
// that one node owned when the load began, or those among them that events move
// to the same node.
type Part struct {
	Node        int          // the owner of the slots when the load began
	Disruptions []Disruption // in chronological order
	Spacing     int64        // mean time between two requests; 0: there were fewer than two
}

// Parts combines the records of all workers. It returns a Part for each node,
// and then the parts of the slots that move. If requests to a part still fail,
// their disruption lasts at least until end. Call Parts only after all workers
// have stopped recording.
func (w *Witness) Parts(end int64) []Part {
	var parts []Part
	for number, owner := range w.Division().owner {
		if number == unownedPart {
			continue
		}
		var all []Disruption
		var requests int64
		for worker := range w.shards {
			t := &w.shards[worker].tracks[number]
			requests += t.requests
			all = append(all, t.all()...)
		}
		for i := range all {
			if all[i].Unfinished {
				all[i].Until = max(all[i].Until, end)
			}
		}
		part := Part{Node: owner, Disruptions: join(all)}
		if requests > 1 {
			part.Spacing = end / requests
		}
		parts = append(parts, part)
	}
	return parts
}

// join merges disruptions that overlap or almost touch, since they belong to
// the same outage.
func join(all []Disruption) []Disruption {
	slices.SortFunc(all, func(a, b Disruption) int { return cmp.Compare(a.begun(), b.begun()) })
	var joined []Disruption
	for _, s := range all {
		if n := len(joined); n > 0 && s.begun() <= joined[n-1].ended()+int64(Quiet) {
			joined[n-1] = joined[n-1].with(s)
			continue
		}
		joined = append(joined, s)
	}
	for i := range joined {
		// A worker learns of a demotion only with its own next write.
		if s := &joined[i]; s.ReadsServed && s.Until != 0 {
			s.From = min(s.From, s.First)
		}
	}
	return joined
}

// with merges two disruptions of the same slots. From and Until then enclose
// the period in which neither disruption had a successful request. If there is
// no such period, they enclose the longer of the two gaps.
func (s Disruption) with(other Disruption) Disruption {
	both := s
	switch from, until := max(s.From, other.From), min(s.Until, other.Until); {
	case from < until:
		both.From, both.Until = from, until
		both.Unfinished = s.Unfinished && other.Unfinished
	case s.Until == 0 || other.Until-other.From > s.Until-s.From:
		both.From, both.Until = other.From, other.Until
		both.Unfinished = other.Unfinished
	}
	if other.Chain.nanos() > s.Chain.nanos() {
		both.Chain = other.Chain
	}
	both.SlotNanos = max(s.SlotNanos, other.SlotNanos)
	switch {
	case s.Failed == 0:
		both.First, both.Last = other.First, other.Last
	case other.Failed > 0:
		both.First, both.Last = min(s.First, other.First), max(s.Last, other.Last)
	}
	both.ReadsServed = s.ReadsServed || other.ReadsServed
	both.Failed += other.Failed
	both.Unanswered += other.Unanswered
	both.Kinds = map[string]int64{}
	maps.Copy(both.Kinds, s.Kinds)
	for kind, n := range other.Kinds {
		both.Kinds[kind] += n
	}
	return both
}

// Within merges all disruptions that overlap the interval [from, to]. It
// returns false if there are none.
func (p *Part) Within(from, to int64) (Disruption, bool) {
	var seen Disruption
	found := false
	for _, s := range p.Disruptions {
		switch {
		case s.ended() < from || s.begun() > to:
		case found:
			seen = seen.with(s)
		default:
			seen, found = s, true
		}
	}
	return seen, found
}

// Common returns how long all nodes were unavailable at once, given one
// disruption for each node.
func Common(all []Disruption) int64 {
	from, until := all[0].From, all[0].Until
	for _, s := range all[1:] {
		from, until = max(from, s.From), min(until, s.Until)
	}
	return max(0, until-from)
}
