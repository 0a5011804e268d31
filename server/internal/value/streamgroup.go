package value

import (
	"slices"
	"strings"
	"unsafe"

	"slotbench/internal/redis/rdb"
)

// StreamGroup is a consumer group of a stream. It stores which entries were
// delivered to its consumers, and which of them are pending. An entry is
// pending until a consumer acknowledges it.
type StreamGroup struct {
	Name string
	Last rdb.StreamID // ID of the last entry that was delivered
	Read int64        // number of entries that were ever added to the stream up to Last; -1: unknown

	stream    *Stream
	consumers []*StreamConsumer // sorted by name
	owners    []*StreamConsumer // indexed by consumer number; nil for an unused number
	pending   ordered[Delivery]
}

// StreamConsumer is a consumer in a group.
type StreamConsumer struct {
	Name         string
	SeenAtMillis int64 // time of its last command, in Unix milliseconds

	number uint32
	owned  ordered[ownedID]
}

// Delivery is a pending entry of a group.
type Delivery struct {
	ID       rdb.StreamID
	AtMillis int64 // time of the last delivery, in Unix milliseconds
	Count    uint64
	owner    uint32 // number of the consumer that has received the entry; see StreamGroup.owners
}

func (d Delivery) id() rdb.StreamID { return d.ID }

type ownedID rdb.StreamID

func (o ownedID) id() rdb.StreamID { return rdb.StreamID(o) }

const (
	streamGroupBytes    = int64(unsafe.Sizeof(StreamGroup{}))
	streamConsumerBytes = int64(unsafe.Sizeof(StreamConsumer{})) + 2*pointerBytes
)

// Groups returns the groups, sorted by name.
func (s *Stream) Groups() []*StreamGroup { return s.groups }

func (s *Stream) groupAt(name []byte) (at int, found bool) {
	return slices.BinarySearchFunc(s.groups, name, func(g *StreamGroup, name []byte) int { return strings.Compare(g.Name, string(name)) })
}

// Group returns the group with this name, or nil if there is none.
func (s *Stream) Group(name []byte) *StreamGroup {
	if at, found := s.groupAt(name); found {
		return s.groups[at]
	}
	return nil
}

// AddGroup adds a group, and returns it. It returns nil if the stream already
// has a group with this name.
func (s *Stream) AddGroup(name []byte, last rdb.StreamID, read int64) *StreamGroup {
	at, found := s.groupAt(name)
	if found {
		return nil
	}
	g := &StreamGroup{Name: string(name), Last: last, Read: read, stream: s}
	s.groups = slices.Insert(s.groups, at, g)
	s.bytes += streamGroupBytes + int64(len(name))
	return g
}

// RemoveGroup removes a group, and reports whether the group existed.
func (s *Stream) RemoveGroup(name []byte) bool {
	at, found := s.groupAt(name)
	if found {
		s.bytes -= s.groups[at].size()
		s.groups = slices.Delete(s.groups, at, at+1)
	}
	return found
}

// size returns how much memory the group uses.
func (g *StreamGroup) size() int64 {
	bytes := streamGroupBytes + int64(len(g.Name)) + g.pending.bytes()
	for _, c := range g.consumers {
		bytes += c.size()
	}
	return bytes
}

func (c *StreamConsumer) size() int64 {
	return streamConsumerBytes + int64(len(c.Name)) + c.owned.bytes()
}

// copyTo adds a copy of the group to another stream.
func (g *StreamGroup) copyTo(s *Stream) {
	c := s.AddGroup([]byte(g.Name), g.Last, g.Read)
	for _, consumer := range g.consumers {
		to := c.AddConsumer([]byte(consumer.Name), consumer.SeenAtMillis)
		consumer.owned.each(rdb.StreamID{}, func(id *ownedID) bool {
			d := g.pending.find(id.id())
			c.Deliver(d.ID, to, d.AtMillis, d.Count)
			return true
		})
	}
}

// Consumers returns the consumers, sorted by name.
func (g *StreamGroup) Consumers() []*StreamConsumer { return g.consumers }

func (g *StreamGroup) consumerAt(name []byte) (at int, found bool) {
	return slices.BinarySearchFunc(g.consumers, name, func(c *StreamConsumer, name []byte) int { return strings.Compare(c.Name, string(name)) })
}

// Consumer returns the consumer with this name, or nil if there is none.
func (g *StreamGroup) Consumer(name []byte) *StreamConsumer {
	if at, found := g.consumerAt(name); found {
		return g.consumers[at]
	}
	return nil
}

// AddConsumer adds a consumer, and returns it. It returns nil if the group
// already has a consumer with this name.
func (g *StreamGroup) AddConsumer(name []byte, seenAtMillis int64) *StreamConsumer {
	at, found := g.consumerAt(name)
	if found {
		return nil
	}
	c := &StreamConsumer{Name: string(name), SeenAtMillis: seenAtMillis}
	number := slices.Index(g.owners, nil)
	if number < 0 {
		number = len(g.owners)
		g.owners = append(g.owners, nil)
	}
	c.number, g.owners[number] = uint32(number), c
	g.consumers = slices.Insert(g.consumers, at, c)
	g.stream.bytes += c.size()
	return c
}

// RemoveConsumer removes a consumer and its pending entries. It returns how
// many entries were removed.
func (g *StreamGroup) RemoveConsumer(name []byte) (pending int) {
	at, found := g.consumerAt(name)
	if !found {
		return 0
	}
	c, before := g.consumers[at], g.pending.bytes()
	c.owned.each(rdb.StreamID{}, func(id *ownedID) bool { return g.pending.remove(id.id()) })
	g.stream.bytes += g.pending.bytes() - before - c.size()
	g.consumers = slices.Delete(g.consumers, at, at+1)
	g.owners[c.number] = nil
	return c.owned.count
}

// Pending returns the number of pending entries in the group.
func (g *StreamGroup) Pending() int { return g.pending.count }

// Pending returns the number of pending entries that this consumer has
// received.
func (c *StreamConsumer) Pending() int { return c.owned.count }

// Owner returns the consumer that has received a pending entry.
func (g *StreamGroup) Owner(d *Delivery) *StreamConsumer { return g.owners[d.owner] }

// Delivered returns the pending entry with this ID, or nil if there is none.
// The result is valid until the group changes.
func (g *StreamGroup) Delivered(id rdb.StreamID) *Delivery { return g.pending.find(id) }

// NextDelivered returns the first pending entry whose ID is not less than id,
// or nil if there is none. The result is valid until the group changes.
func (g *StreamGroup) NextDelivered(id rdb.StreamID) *Delivery { return g.pending.seek(id) }

// LastDelivered returns the pending entry with the largest ID. The group must
// have pending entries.
func (g *StreamGroup) LastDelivered() *Delivery { return g.pending.last() }

// EachPending calls visit for the pending entries with ID >= from, until visit
// returns false. If a consumer is given, it visits only that consumer's
// entries. visit must not add or remove pending entries.
func (g *StreamGroup) EachPending(from rdb.StreamID, of *StreamConsumer, visit func(*Delivery) bool) {
	if of == nil {
		g.pending.each(from, visit)
		return
	}
	of.owned.each(from, func(id *ownedID) bool { return visit(g.pending.find(id.id())) })
}

// Deliver records that a consumer has received an entry, which becomes pending.
// If another consumer has received the entry before, it is no longer pending
// for that consumer.
func (g *StreamGroup) Deliver(id rdb.StreamID, to *StreamConsumer, atMillis int64, count uint64) {
	before := g.pending.bytes() + to.owned.bytes()
	d, isNew := g.pending.add(Delivery{ID: id, owner: to.number})
	if !isNew && d.owner != to.number {
		g.disown(d)
		d.owner, isNew = to.number, true
	}
	d.AtMillis, d.Count = atMillis, count
	if isNew {
		to.owned.add(ownedID(id))
	}
	g.stream.bytes += g.pending.bytes() + to.owned.bytes() - before
}

// disown removes a pending entry from the list of its consumer.
func (g *StreamGroup) disown(d *Delivery) {
	owner := g.owners[d.owner]
	before := owner.owned.bytes()
	owner.owned.remove(d.ID)
	g.stream.bytes += owner.owned.bytes() - before
}

// Acknowledge removes a pending entry, and reports whether the entry was
// pending.
func (g *StreamGroup) Acknowledge(id rdb.StreamID) bool {
	d := g.pending.find(id)
	if d == nil {
		return false
	}
	g.disown(d)
	before := g.pending.bytes()
	g.pending.remove(id)
	g.stream.bytes += g.pending.bytes() - before
	return true
}
