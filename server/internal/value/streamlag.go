package value

import "slotbench/internal/redis/rdb"

// The lag of a consumer group is the number of entries that it has not read
// yet. As in Redis, it is computed from the number of entries that were ever
// added to the stream. The lag is unknown if XDEL may have deleted some of the
// entries that the group has not read.

// UnknownRead is the value of StreamGroup.Read if the number is unknown.
const UnknownRead = -1

// Lag returns the lag of a group, and whether it is known.
func (s *Stream) Lag(g *StreamGroup) (lag int64, known bool) {
	if s.Added == 0 {
		return 0, true
	}
	read := g.Read
	if read == UnknownRead || s.gapsFrom(g.Last) {
		read = s.addedUpTo(g.Last)
	}
	return int64(s.Added) - read, read != UnknownRead
}

// Advance must be called after group g has read its next entry, identified by
// id.
func (s *Stream) Advance(g *StreamGroup, id rdb.StreamID) {
	if g.Read != UnknownRead && !s.gapsFrom(id) {
		g.Read++
	} else if s.Added > 0 {
		g.Read = s.addedUpTo(id)
	}
	g.Last = id
}

// gapsFrom reports whether XDEL may have deleted entries with this ID or a
// larger one.
func (s *Stream) gapsFrom(id rdb.StreamID) bool {
	return s.Length > 0 && s.MaxDeleted != rdb.StreamID{} && s.First.Compare(s.MaxDeleted) <= 0 && id.Compare(s.MaxDeleted) <= 0
}

// addedUpTo returns the number of entries that were ever added up to an ID. It
// returns UnknownRead if the number cannot be computed.
func (s *Stream) addedUpTo(id rdb.StreamID) int64 {
	added := int64(s.Added)
	last := id.Compare(s.Last)
	switch {
	case added == 0:
		return 0
	case last == 0, s.Length == 0 && last < 0:
		return added
	case last > 0, s.MaxDeleted != rdb.StreamID{} && s.MaxDeleted.Compare(s.First) >= 0:
		return UnknownRead
	}
	switch id.Compare(s.First) {
	case -1:
		return added - int64(s.Length)
	case 0:
		return added - int64(s.Length) + 1
	}
	return UnknownRead
}
