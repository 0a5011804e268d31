package value

import (
	"math"
	"slices"

	"slotbench/internal/redis/rdb"
)

// StreamBuilder builds a stream from its parts in an RDB file or a DUMP
// payload. The parts are passed to its methods in the order of the file.
type StreamBuilder struct {
	stream   *Stream
	bad      bool
	last     rdb.StreamID // ID of the last entry so far
	live     int          // number of entries so far
	group    *StreamGroup
	consumer *StreamConsumer
	owned    int // number of pending entries in the group for which Owns was called
}

var _ rdb.StreamVisitor = (*StreamBuilder)(nil)

// NewStreamBuilder returns a StreamBuilder for one stream.
func NewStreamBuilder() *StreamBuilder { return &StreamBuilder{stream: NewStream()} }

// Stream returns the stream. Call it after the last part. It returns an error
// if the parts are not consistent.
func (b *StreamBuilder) Stream() (*Stream, error) {
	b.endGroup()
	if b.bad {
		return nil, rdb.ErrFormat
	}
	b.stream.Uncounted = false // Head and Group have computed the counters that the file lacked
	return b.stream, nil
}

// Text is called only if the file is damaged, since streams have no such part.
func (b *StreamBuilder) Text([]byte) { b.bad = true }

// Score is called only if the file is damaged, since streams have no such part.
func (b *StreamBuilder) Score(float64) { b.bad = true }

// Node adds a node. first is the ID of its first entry.
func (b *StreamBuilder) Node(first rdb.StreamID, entries []byte) {
	n := streamNode{first, slices.Clone(entries)}
	last, live, ok := n.check(b.last)
	if count := len(b.stream.nodes); !ok || count > 0 && b.stream.nodes[count-1].first.Compare(first) >= 0 {
		b.bad = true
	}
	if b.bad {
		return
	}
	b.last = last
	b.live += live
	b.stream.nodes = append(b.stream.nodes, n)
	b.stream.bytes += int64(cap(n.lp))
}

// Head sets the stream's metadata. It is called after the last node, and checks
// the metadata against the nodes.
func (b *StreamBuilder) Head(h rdb.StreamHead) {
	b.bad = b.bad || h.Length != uint64(b.live) || h.Last.Compare(b.last) < 0
	if b.bad {
		return
	}
	if h.Uncounted {
		h.Added = h.Length
	}
	b.stream.StreamHead = h
	b.stream.findFirst()
}

// noOwner is the owner of a pending entry until Owns is called for the entry.
const noOwner = math.MaxUint32

// Group adds a consumer group. The following calls of Pending, Consumer and
// Owns belong to this group.
func (b *StreamBuilder) Group(g rdb.StreamGroup) {
	b.endGroup()
	if b.bad {
		return
	}
	if b.stream.Uncounted {
		g.Read = b.stream.addedUpTo(g.Last)
	}
	b.group = b.stream.AddGroup(g.Name, g.Last, g.Read)
	b.bad = b.group == nil
}

// endGroup ends the current group. It checks that each pending entry has a
// consumer.
func (b *StreamBuilder) endGroup() {
	if b.bad || b.group == nil {
		return
	}
	b.bad = b.owned != b.group.pending.count
	b.stream.bytes += b.group.pending.bytes()
	for _, c := range b.group.consumers {
		b.stream.bytes += c.owned.bytes()
	}
	b.group, b.consumer, b.owned = nil, nil, 0
}

// Pending adds a pending entry to the current group.
func (b *StreamBuilder) Pending(p rdb.StreamPending) {
	if !b.bad {
		_, isNew := b.group.pending.add(Delivery{ID: p.ID, AtMillis: p.AtMillis, Count: p.Count, owner: noOwner})
		b.bad = !isNew
	}
}

// Consumer adds a consumer to the current group.
func (b *StreamBuilder) Consumer(name []byte, seenAtMillis int64) {
	if !b.bad {
		b.consumer = b.group.AddConsumer(name, seenAtMillis)
		b.bad = b.consumer == nil
	}
}

// Owns assigns a pending entry to the consumer that was added last.
func (b *StreamBuilder) Owns(id rdb.StreamID) {
	if b.bad {
		return
	}
	d := b.group.pending.find(id)
	if d == nil || d.owner != noOwner {
		b.bad = true
		return
	}
	d.owner = b.consumer.number
	b.consumer.owned.add(ownedID(id))
	b.owned++
}

// encodeStream writes a stream to an RDB file, in the format of Redis 7.0.
func encodeStream(to *rdb.Encoder, s *Stream) {
	to.Count(len(s.nodes))
	for _, n := range s.nodes {
		to.StreamNode(n.first, n.lp)
	}
	to.StreamHead(s.StreamHead)
	to.Count(len(s.groups))
	for _, g := range s.groups {
		to.StreamGroup(rdb.StreamGroup{Name: []byte(g.Name), Last: g.Last, Read: g.Read})
		to.Count(g.pending.count)
		g.pending.each(rdb.StreamID{}, func(d *Delivery) bool {
			to.StreamPending(rdb.StreamPending{ID: d.ID, AtMillis: d.AtMillis, Count: d.Count})
			return true
		})
		to.Count(len(g.consumers))
		for _, c := range g.consumers {
			to.StreamConsumer([]byte(c.Name), c.SeenAtMillis)
			to.Count(c.owned.count)
			c.owned.each(rdb.StreamID{}, func(id *ownedID) bool { to.StreamOwns(id.id()); return true })
		}
	}
}
