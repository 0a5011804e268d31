package request

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"

	"slotbench/internal/base/hash"
	"slotbench/internal/redis/keyspec"
)

// A cluster cannot take a recorded request whose keys are in several slots. Its source then
// makes a piece for each slot, and a driver sends these like any requests. The pieces are
// joined on their way to the sink, which gets what the application would have seen:
// one request that ends with its last piece, and fails if any piece fails.

// Send runs a load on a driver, and joins the pieces of recorded requests.
func Send(ctx context.Context, driver Driver, load Load) (Tally, error) {
	isRecorded := func(s Stream) bool {
		_, is := s.Source.(RecordedSource)
		return is
	}
	if !slices.ContainsFunc(load.Streams, isRecorded) {
		return driver.Run(ctx, load)
	}
	j := &joiner{next: load.Sink}
	load.Sink = j
	tally, err := driver.Run(ctx, load)
	tally.Sent -= j.finish()
	return tally, err
}

// Pieces returns the pieces of a joined request, in the order in which they ended, and nil
// for any other request.
func (r *Request) Pieces() []Request {
	if r.Form == nil {
		return nil
	}
	return r.Form.joined
}

// joiner is the sink that joins pieces. Those of one request come from one stream, but
// a client library may end them on different workers.
type joiner struct {
	next   Sink
	shards [64]joinShard // by stream
}

type joinShard struct {
	sync.Mutex
	open    map[uint64]*Form // by Seq; holds the pieces that have ended
	spare   []*Form
	whole   Request
	surplus int64 // written pieces beyond one for each request
}

// Record implements Sink.
func (j *joiner) Record(worker int, r *Request) {
	if r.Form == nil || r.Form.Pieces == 0 {
		j.next.Record(worker, r)
		return
	}
	s := &j.shards[int(r.Stream)%len(j.shards)]
	s.Lock()
	defer s.Unlock()
	if form := s.add(r); len(form.joined) == r.Form.Pieces {
		j.next.Record(worker, s.join(form))
		delete(s.open, r.Seq)
		form.joined = form.joined[:0]
		s.spare = append(s.spare, form)
	}
}

// finish records the requests whose last pieces were not made because the load had ended.
// It returns by how much the driver's count of written requests is too high.
func (j *joiner) finish() (surplus int64) {
	for i := range j.shards {
		s := &j.shards[i]
		for _, form := range s.open {
			j.next.Record(0, s.join(form))
		}
		surplus += s.surplus
	}
	return surplus
}

// add keeps a copy of a piece, and returns the form that collects those of its request.
func (s *joinShard) add(piece *Request) *Form {
	form := s.open[piece.Seq]
	if form == nil {
		if last := len(s.spare) - 1; last >= 0 {
			form = s.spare[last]
			s.spare = s.spare[:last]
		} else {
			form = &Form{Answers: 1}
		}
		if s.open == nil {
			s.open = map[uint64]*Form{}
		}
		s.open[piece.Seq] = form
	}
	n := len(form.joined)
	form.joined = slices.Grow(form.joined, 1)[:n+1]
	frame := append(form.joined[n].Frame[:0], piece.Frame...)
	form.joined[n] = *piece
	form.joined[n].Frame = frame
	return form
}

// join returns the request that consists of a form's pieces. It is valid until the next call.
func (s *joinShard) join(form *Form) *Request {
	w, frame := &s.whole, s.whole.Frame[:0]
	lead := leadOf(form.joined)
	*w = *lead
	w.Form = form
	w.Frame = append(frame, lead.Frame...)
	found := lead.found()
	for i := range form.joined {
		if p := &form.joined[i]; p != lead {
			if p.Written != 0 && w.Written != 0 {
				s.surplus++
			}
			w.absorb(p)
			found.Add(p.found())
		}
	}
	w.Lookups = NewLookups(found)
	return w
}

// leadOf returns the piece that gives a request its key, slot and node: one that has failed, or
// else any with the same chance, so that the shares of nodes and slots have no bias. The
// choice does not depend on the order of the replies.
func leadOf(pieces []Request) (lead *Request) {
	highest := uint64(0)
	for i := range pieces {
		p := &pieces[i]
		if !p.Status.Succeeded() {
			return p
		}
		if draw := hash.SplitMix(hash.FNV1a(p.Key()) ^ hash.SplitMix(p.Seq)); draw >= highest {
			lead, highest = p, draw
		}
	}
	return lead
}

// absorb adds a further piece to a request.
func (r *Request) absorb(p *Request) {
	earlier := func(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) } // 0 is never
	sum := func(a, b uint8) uint8 { return a + min(b, math.MaxUint8-a) }
	r.Frame = append(r.Frame, p.Frame...)
	r.Write = r.Write || p.Write
	if r.Status == Miss {
		r.Status = p.Status
	}
	r.Moved = sum(r.Moved, p.Moved)
	r.Ask = sum(r.Ask, p.Ask)
	r.TryAgain = sum(r.TryAgain, p.TryAgain)
	r.Sent = max(r.Sent, p.Sent)
	r.BytesIn += min(p.BytesIn, math.MaxInt32-r.BytesIn)
	r.Due = min(r.Due, p.Due)
	r.Taken = earlier(r.Taken, p.Taken)
	r.Ready = earlier(r.Ready, p.Ready)
	r.Written = earlier(r.Written, p.Written)
	r.FirstByte = earlier(r.FirstByte, p.FirstByte)
	r.Done = max(r.Done, p.Done)
}

// found returns the lookups of a request that has succeeded.
func (r *Request) found() keyspec.Found {
	switch {
	case r.Lookups != 0 || r.Write:
		return r.Lookups.Found()
	case r.Status == Miss:
		return keyspec.Found{Misses: 1}
	}
	return keyspec.Found{Hits: 1}
}
