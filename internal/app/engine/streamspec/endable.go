package streamspec

import (
	"sync/atomic"

	"slotbench/internal/load/request"
)

// endable is a source of requests that another goroutine can end.
type endable struct {
	request.Source
	over        *atomic.Bool
	inIteration bool // the next request is a further step
}

// Next prepares the next request. It returns false once the source has been
// ended, but not within an iteration.
func (s *endable) Next(r *request.Request) bool {
	if s.over.Load() && !s.inIteration {
		return false
	}
	more := s.Source.Next(r)
	s.inIteration = r.HasNextStep()
	return more
}

// Copy implements request.Copier.
func (s *endable) Copy() (request.Source, bool) {
	source, ok := request.Copy(s.Source)
	return &endable{Source: source, over: s.over}, ok
}

// SeekRequest implements request.Seeker.
func (s *endable) SeekRequest(n int64) { request.SeekRequest(s.Source, n) }

// MakeEndable wraps the streams so that they end once over.Load() is true.
func MakeEndable(streams []request.Stream, over *atomic.Bool) {
	for i := range streams {
		streams[i].Source = &endable{Source: streams[i].Source, over: over}
	}
}
