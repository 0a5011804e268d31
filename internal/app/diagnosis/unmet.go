package diagnosis

import "slotbench/internal/load/stalls"

// unmetStalls returns a stall for each slow command and fork that fell between the requests of
// a sparse load. Its time is only known to lie between two readings, so it explains no request.
// Where keys belong to threads, the slow log also holds commands that merely waited.
func (n *node) unmetStalls() (unmet []*stall) {
	if !n.load.Sparse || n.traits.KeysByThread {
		return nil
	}
	for i := 1; i < len(n.readings); i++ {
		w := window(n.readings[i-1 : i+1])
		between := stalls.Span{From: w[0].sent, Until: w[1].received}
		for _, p := range w[1].pieces {
			if p.used || p.took < stalls.Shortest || n.placeInStall(p, between) {
				continue
			}
			from := between.From + (between.Length()-p.took)/2
			s := &stall{node: n, window: w, around: w.sum()}
			s.Stall = stalls.Stall{Span: stalls.Span{From: from, Until: from + p.took}, Node: n.index, Earliest: from}
			s.explainTimed(s.take(p))
			unmet = append(unmet, s)
		}
	}
	return unmet
}

// placeInStall reports whether a stall in a span has room for a piece, which then counts as its part.
func (n *node) placeInStall(p *piece, span stalls.Span) bool {
	for _, s := range n.stallsIn(span) {
		if s.inPieces+p.took <= s.Length()+slack {
			s.inPieces += p.took
			return true
		}
	}
	return false
}
