package interleave

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

// coldStart collects response times by their position in a slice. Requests take
// longer at the beginning of a slice, because caches are cold and connections
// were idle.
type coldStart struct {
	length int64       // length of a slice in nanoseconds
	sides  []positions // one for each side; only the side that has the slice changes its own
	// roundTrips holds the fastest reply of each side with a closed loop. Such a loop sends
	// nothing between its first requests and their replies.
	roundTrips []int64
}

// positions divides a slice into pieces, and adds up the response times of the
// requests that were due in each piece.
type positions [pieces]struct{ nanos, requests float64 }

// merge adds the response times of another distribution.
func (p *positions) merge(from *positions) {
	for i := range p {
		p[i].nanos += from[i].nanos
		p[i].requests += from[i].requests
	}
}

// The division of a slice into pieces, and the limits for finding its cold
// beginning.
const (
	pieces      = 50
	coldExcess  = 0.10 // a piece is cold if its response time exceeds the usual one by more than this share
	coldAtMost  = 0.20 // the cold beginning is at most this share of the slice
	fewInPieces = 20   // a piece with fewer requests is ignored
)

// add adds the response time of a request. length is the length of the slice.
func (p *positions) add(length int64, r *request.Request) {
	if r.Due < 0 || r.Due >= length || !r.Status.Succeeded() {
		return
	}
	piece := &p[r.Due*pieces/length]
	piece.nanos += float64(r.ResponseNanos())
	piece.requests++
}

// nanos returns how long the cold beginning of a slice lasts. It takes the
// maximum over all sides, so that every side leaves out the same amount.
func (c *coldStart) nanos() int64 {
	longest := 1
	for i := range c.sides {
		longest = max(longest, c.sides[i].cold())
	}
	var silent int64
	for _, roundTrip := range c.roundTrips {
		silent = max(silent, 2*roundTrip)
	}
	return max(int64(longest)*c.length/pieces, min(silent, int64(coldAtMost*float64(c.length))))
}

// cold returns the number of pieces that form the cold beginning. In these
// pieces, requests took longer than the median of the pieces in the second half
// of the slice. The result is at least 1, because in a closed loop all clients
// begin at the same time.
func (p *positions) cold() int {
	var warm []float64
	for _, piece := range p[pieces/2:] {
		if piece.requests >= fewInPieces {
			warm = append(warm, piece.nanos/piece.requests)
		}
	}
	usual := lists.Median(warm)
	n := 1
	for ; n < int(coldAtMost*pieces); n++ {
		known := p[n].requests >= fewInPieces
		slower := known && p[n].nanos/p[n].requests > (1+coldExcess)*usual
		if !slower {
			break
		}
	}
	return n
}
