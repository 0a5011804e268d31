package replay

import (
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// recordedRequest is the state of the command or transaction that a player is at. It may be
// sent in several pieces, which request.Send joins again.
type recordedRequest struct {
	name    string // in reports
	pieces  int
	slot    slot.Slot // of the latest piece
	batch   *batch    // ends with the pieces; nil: another machine sends them
	crosses bool      // its keys are in several slots or databases
}

// pieceForm identifies the form of a piece.
type pieceForm struct {
	plain  *request.Form // its form as a request of its own; may be nil
	pieces int
}

// maxPieceForms is the number of forms that a player keeps for reuse.
const maxPieceForms = 1 << 12

// queuePiece passes the rendered frame to the stream of the current request.
func (p *player) queuePiece(rec record) {
	r := &p.request
	rec.op = p.trace.op(r.name)
	r.crosses = r.crosses || (p.trace.cluster && r.pieces > 0 && r.slot != p.render.slot)
	r.slot = p.render.slot
	r.pieces++
	switch {
	case r.pieces == 1:
		r.batch = p.queue(rec)
	case r.batch != nil:
		p.addTo(r.batch, rec)
	}
}

// endRequest tells the pieces of the current request how many they are.
func (p *player) endRequest() {
	r := p.request
	p.request = recordedRequest{}
	if r.crosses && r.pieces > 0 {
		p.depart(Departure{Command: r.name, Treatment: Split, Reason: string(skipCrossSlot), Pieces: int64(r.pieces)})
	}
	if r.pieces < 2 || r.batch == nil {
		return
	}
	if len(p.pieceForms) > maxPieceForms {
		clear(p.pieceForms)
	}
	pieces := r.batch.records[len(r.batch.records)-r.pieces:]
	for i := range pieces {
		key := pieceForm{pieces[i].form, r.pieces}
		if p.pieceForms[key] == nil {
			form := request.Form{Answers: 1}
			if key.plain != nil {
				form = *key.plain
			}
			form.Pieces = r.pieces
			p.pieceForms[key] = &form
		}
		pieces[i].form = p.pieceForms[key]
	}
}

// putBySlot renders the command in p.words once for each slot of its keys, as cluster clients do.
func (p *player) putBySlot(l *line) {
	clear(p.partOf)
	for at := 1; at < len(p.words); at += l.perKey {
		s := slot.Of(p.words[at])
		n, known := p.partOf[s]
		if !known {
			n = len(p.partOf)
			p.partOf[s] = n
			if n == len(p.parts) {
				p.parts = append(p.parts, nil)
			}
			p.parts[n] = append(p.parts[n][:0], p.words[0])
		}
		p.parts[n] = append(p.parts[n], p.words[at:min(at+l.perKey, len(p.words))]...)
	}
	for _, part := range p.parts[:len(p.partOf)] {
		p.put(l, part, 1, nil)
	}
}
