package value

import "slotbench/internal/redis/rdb"

// StreamTrim says which entries Trim removes. It removes the oldest entries
// first.
type StreamTrim struct {
	ByID  bool
	Keep  int64        // if ByID is false: number of entries that remain
	From  rdb.StreamID // if ByID is true: smallest ID that remains
	Nodes bool         // remove only whole nodes, even if more entries than requested remain
	Limit int64        // largest number of entries to remove; 0: no limit
}

// Trim removes entries and returns how many it removed.
func (s *Stream) Trim(t StreamTrim) (removed int) {
	for len(s.nodes) > 0 && (t.ByID || int64(s.Length) > t.Keep) {
		h := s.nodes[0].head()
		if t.Limit > 0 && int64(removed+h.live) > t.Limit {
			break
		}
		whole := int64(s.Length)-int64(h.live) >= t.Keep
		if t.ByID {
			whole = s.lastOf(0).Compare(t.From) < 0
		}
		if whole {
			s.Length -= uint64(h.live)
			removed += h.live
			s.drop(0)
			continue
		}
		if !t.Nodes {
			removed += s.trimFirst(t)
		}
		break
	}
	if removed > 0 {
		s.findFirst()
	}
	return removed
}

// lastOf returns the ID of the last entry in a node, even if this entry was
// deleted.
func (s *Stream) lastOf(node int) rdb.StreamID {
	i := StreamIterator{s: s, node: node, reverse: true}
	i.enter()
	i.read(i.before(i.border))
	return i.ID
}

// trimFirst removes the first entries of the first node. At least one entry of
// the node remains.
func (s *Stream) trimFirst(t StreamTrim) (removed int) {
	i := s.Between(rdb.StreamID{}, rdb.MaxStreamID, false)
	for i.Next() && (t.ByID && i.ID.Compare(t.From) < 0 || !t.ByID && int64(s.Length)-int64(removed) > t.Keep) {
		i.markDeleted()
		removed++
	}
	s.countDeleted(0, removed) // like Redis, keep the node even if all of its entries are now deleted
	return removed
}
