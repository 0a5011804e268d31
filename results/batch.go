package results

import (
	"slotbench/internal/load/request"
)

// groups divides a batch into groups of requests that differ only in their
// keys, and counts the requests of each group.
type groups struct {
	sums    [4 * request.MaxOps]groupSums // indexed by groupOf; all 0 between batches
	present [4 * request.MaxOps]uint16    // begins with the groups of the current batch
}

type groupSums struct{ requests, bytesOut, bytesIn int64 }

// add adds requests to their groups. It returns these groups, and whether a request has lookups.
func (g *groups) add(items []request.Item) (present []uint16, hasLookups bool) {
	n, lookups := 0, request.Lookups(0)
	for i := range items {
		e := &items[i]
		group := groupOf(e)
		sums := &g.sums[group]
		if sums.requests == 0 {
			g.present[n] = group
			n++
		}
		sums.requests++
		sums.bytesOut += int64(e.End - e.At)
		sums.bytesIn += int64(e.BytesIn)
		lookups |= e.Lookups
	}
	return g.present[:n], lookups != 0
}

// groupOf returns the index of a request's group in groups.sums.
func groupOf(e *request.Item) uint16 {
	group := uint16(e.Op) << 2
	if e.Write || e.Lookups != 0 { // RecordBatch counts such lookups itself, so the group must count none
		group |= 2
	}
	if e.Status == request.Miss {
		group |= 1
	}
	return group
}

// setGroup gives q the properties that the requests of a group have in common.
func setGroup(q *request.Request, group uint16) {
	q.Op, q.Write, q.Status = request.Op(group>>2), group&2 != 0, request.OK
	if group&1 != 0 {
		q.Status = request.Miss
	}
}

// RecordBatch records requests whose answers arrived together. It is equivalent
// to calling Record for each of them.
func (r *Recorder) RecordBatch(worker int, b *request.Batch) {
	s, n := r.shards[worker], int64(len(b.Items))
	s.slots.prefetchBatch(b.Items)
	s.requests += n
	if s.requests%publishEvery < n {
		s.publish()
	}
	s.sent += n
	if s.tags != nil {
		left := n
		for s.untilTag <= left {
			left -= s.untilTag
			r.sample(worker, s, b.Request(int(n-left-1)))
		}
		s.untilTag -= left
	}
	r.settle(s)
	present, hasLookups := s.groups.add(b.Items)
	a := &s.pending
	a.q.Due = b.Due
	a.q.Outcome = request.Outcome{Node: b.Node, Ready: b.Ready, Written: b.Written, FirstByte: b.FirstByte, Done: b.Done}
	for _, group := range present {
		setGroup(&a.q, group)
		sums := &s.groups.sums[group]
		a.n, a.bytesOut, a.bytesIn = sums.requests, sums.bytesOut, sums.bytesIn
		*sums = groupSums{}
		r.settle(s)
	}
	if hasLookups {
		var inspected reads
		for i := range b.Items {
			inspected.merge(lookedUp(b.Items[i].Lookups, 1))
		}
		s.read(s.segment(r.windows.segment(b.Due)), inspected)
	}
	if len(r.options.Outcomes) > 0 {
		ofSegment := r.windows.outcomesAt(s, b.Due) // no request of a batch was redirected
		for i := range b.Items {
			s.outcomes.count(b.Items[i].Op, b.Items[i].Named)
			ofSegment.count(b.Items[i].Op, b.Items[i].Named)
		}
	}
	s.slots.countBatch(b.Items, max(0, b.Done-b.Due))
}
