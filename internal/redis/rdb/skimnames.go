package rdb

import (
	"errors"
	"io"
)

// EachName calls visit with the name of each remaining key, which is valid only during that call.
// It is faster than Next, since it estimates no memory for strings.
func (s *Skimmer) EachName(visit func(name []byte)) error {
	for {
		for s.isAtString() {
			s.start = s.w.offset()
			s.w.at++
			if name := s.w.string(); s.w.err == nil {
				visit(name)
			}
			s.w.skipString()
			s.countElement()
		}
		e, err := s.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		visit(e.Key)
	}
}

// isAtString reports whether the window holds the beginning of a string without an expiry. Dragonfly's files need Next.
func (s *Skimmer) isAtString() bool {
	return s.w.at < len(s.w.buf) && s.w.buf[s.w.at] == 0 && s.info.Version > 0 && !s.ended && s.info.Dragonfly.Shards == 0 && !s.frame.open
}
