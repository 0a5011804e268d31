package faults

import (
	"cmp"
	"maps"
	"slices"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// Disruption is a period in which requests to the slots of a Part failed or had
// to wait. Its timestamps are the requests' due times, unless a field's comment
// says otherwise.
type Disruption struct {
	First, Last int64 // first and last failed request; not valid if no request failed
	// From and Until are the start and end of the longest gap without a
	// successful request. The gap begins at the end of the previous
	// successful request, or when the next request was due if that is
	// later. It ends when a request succeeds again.
	From, Until int64
	SlotNanos   int64 // longest outage of any one slot (a lower bound)
	Failed      int64
	Unanswered  int64 // number of failed requests that no server answered
	Kinds       map[string]int64
}

// Nanos returns how long the slots were unavailable. If only individual slots
// failed, it returns the longest outage of any one slot.
func (s *Disruption) Nanos() int64 { return max(s.Until-s.From, s.SlotNanos) }

// begun and ended return the start and end of the whole disruption.
func (s *Disruption) begun() int64 {
	if s.Failed == 0 {
		return s.From
	}
	return min(s.First, s.From)
}

func (s *Disruption) ended() int64 {
	if s.Failed == 0 {
		return s.Until
	}
	return max(s.Last, s.Until)
}

// stretch is a series of failed requests to one slot, with no successful
// request between them.
type stretch struct{ first, last int64 }

// disruption is a Disruption that a worker is still recording. State encodes
// its exported fields.
type disruption struct {
	Disruption
	Open      bool  // no request has succeeded since the last failure
	OpenSince int64 // start of the current gap between successes
	slots     map[slot.Slot]stretch
}

// fail adds a failed request. lastSuccess is when the latest successful
// request ended.
func (s *disruption) fail(r *request.Request, kind string, lastSuccess int64) {
	s.First, s.Last = min(s.First, r.Due), max(s.Last, r.Due)
	if !s.Open {
		s.Open, s.OpenSince = true, r.Due
	}
	s.OpenSince = max(min(s.OpenSince, r.Due), lastSuccess)
	s.Failed++
	if r.Status != request.Failed || r.Unreached() {
		s.Unanswered++
	}
	if _, known := s.Kinds[kind]; !known && len(s.Kinds) >= maxKinds {
		kind = "other"
	}
	s.Kinds[kind]++
	one, known := s.slots[r.Slot]
	if !known {
		one = stretch{r.Due, r.Due}
	}
	one.first, one.last = min(one.first, r.Due), max(one.last, r.Due)
	s.slots[r.Slot] = one
	s.SlotNanos = max(s.SlotNanos, one.last-one.first)
}

// succeed adds a successful request.
func (s *disruption) succeed(r *request.Request) {
	s.close(r.Done)
	delete(s.slots, r.Slot)
}

// close ends the current gap between successful requests.
func (s *disruption) close(at int64) {
	if s.Open && at-s.OpenSince > s.Until-s.From {
		s.From, s.Until = s.OpenSince, at
	}
	s.Open = false
}

// Part holds what clients saw of the slots that one node owned when the load
// began.
type Part struct {
	Disruptions []Disruption // in chronological order
	Spacing     int64        // mean time between two requests; 0: there were fewer than two
}

// Parts combines the records of all workers, and returns a Part for each node.
// If requests to a node's slots still fail, their disruption lasts until end.
// Call Parts only after all workers have stopped recording.
func (w *Witness) Parts(end int64) []Part {
	parts := make([]Part, w.parts-1)
	for i := range parts {
		var all []Disruption
		var requests int64
		for worker := range w.shards {
			t := &w.shards[worker].tracks[i+1]
			requests += t.requests
			if t.now != nil {
				t.now.close(max(end, t.now.Last))
				t.end()
			}
			for _, s := range t.disruptions {
				s.close(max(end, s.Last)) // an agent's last disruption may still be open
				all = append(all, s.Disruption)
			}
		}
		parts[i].Disruptions = join(all)
		if requests > 1 {
			parts[i].Spacing = end / requests
		}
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
	return joined
}

// with merges two disruptions of the same slots. From and Until then enclose
// the period in which neither disruption had a successful request. If there is
// no such period, they enclose the longer of the two gaps.
func (s Disruption) with(other Disruption) Disruption {
	from, until := max(s.From, other.From), min(s.Until, other.Until)
	if from >= until {
		from, until = s.From, s.Until
		if other.Until-other.From > until-from {
			from, until = other.From, other.Until
		}
	}
	both := s
	both.From, both.Until, both.SlotNanos = from, until, max(s.SlotNanos, other.SlotNanos)
	switch {
	case s.Failed == 0:
		both.First, both.Last = other.First, other.Last
	case other.Failed > 0:
		both.First, both.Last = min(s.First, other.First), max(s.Last, other.Last)
	}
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
