package workloads

import "slotbench/internal/request"

var _ request.BatchSource = (*stream)(nil)

// NextBatch appends n requests to an empty batch. They equal the requests that
// Next would make. NextBatch returns false if the workload checks the answers
// of some operation, because such requests need Next.
func (s *stream) NextBatch(b *request.Batch, n int) bool {
	if s.w.hasForms {
		return false
	}
	b.Stream, b.Seq = s.stream, s.seq+1
	for nth := range uint32(n) {
		if s.next == noStep {
			pick := &s.w.picks[s.w.choice.draw(&s.random)]
			s.draw(&s.w.families[pick.family], &s.cursors[pick.family], &s.w.programs[pick.op])
			if pick.opening.stencils != nil {
				s.add(b, pick, nth)
				continue
			}
			s.fill(&s.made, pick.op, b.Room())
		} else {
			s.fill(&s.made, s.next, b.Room())
		}
		b.Add(&s.made)
	}
	return true
}

// add adds a request whose frame begins with a stencil.
func (s *stream) add(b *request.Batch, pick *pick, nth uint32) {
	p, o, n := &s.w.programs[pick.op], &pick.opening, uint64(s.drawnKey.n)
	s.begin(pick.op, p)
	one := o.stencils.pick(n)
	at := len(b.Frames)
	frames, keySlot := o.stencils.fill(b.Frames, one, n)
	if len(o.rest) > 0 {
		s.call = callState{keyAt: at + one.keyAt, keyLen: one.keyLen}
		s.made.KeyLen = one.keyLen
		s.frame = frames
		s.steps(&s.made, o.rest, &p.calls[0], &s.drawnKey)
		frames, s.frame = s.frame, nil
	}
	b.Frames = frames
	b.Items = append(b.Items, request.Item{
		At: uint32(at), End: uint32(len(frames)), KeyAt: uint32(one.keyAt), KeyLen: uint32(one.keyLen),
		Nth: nth, Slot: keySlot, Op: pick.op, Write: p.write,
	})
}

// begin counts a request and sets the next step of its operation.
func (s *stream) begin(op request.Op, p *program) {
	s.seq++
	s.next = noStep
	if !p.last {
		s.next = op + 1
	}
}
