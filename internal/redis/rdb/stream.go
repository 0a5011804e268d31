package rdb

import "encoding/binary"

// StreamVisitor is a Visitor that also accepts streams. A stream causes an
// error if the Visitor is not a StreamVisitor.
//
// The methods are called in the order in which they are listed: Node for each
// node, then Head once. For each group, Group is called, and Pending for each
// of its entries. For each consumer of the group, Consumer is called, and Owns
// for each of its entries.
type StreamVisitor interface {
	Visitor
	// Node receives a listpack of entries. It is valid until Node returns, and
	// has not been checked. The IDs in it are relative to first.
	Node(first StreamID, entries []byte)
	Head(h StreamHead)
	Group(g StreamGroup)
	Pending(p StreamPending)
	Consumer(name []byte, seenAtMillis int64)
	Owns(id StreamID)
}

// StreamHead describes a stream as a whole.
type StreamHead struct {
	Length     uint64   // number of entries
	Last       StreamID // the largest ID ever assigned to an entry
	First      StreamID // ID of the first entry; 0-0 if there are no entries
	MaxDeleted StreamID // the largest ID that XDEL has deleted
	Added      uint64   // number of entries that were ever added
	// Uncounted is set for a stream of Redis 6 or older. Such a stream has
	// neither First nor the fields after it, and no StreamGroup.Read.
	Uncounted bool
}

// StreamGroup describes a consumer group.
type StreamGroup struct {
	Name []byte   // valid until StreamVisitor.Group returns
	Last StreamID // ID of the last entry that was delivered
	Read int64    // number of entries that were added up to Last, or -1 if unknown
}

// StreamPending is an entry that was delivered and not acknowledged.
type StreamPending struct {
	ID       StreamID
	AtMillis int64 // Unix time of the last delivery
	Count    uint64
}

// streams returns a function that reads a stream in one of the five layouts.
func streams(layout int) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		if held, ok := v.(*collector); ok {
			v = held.visitStream()
		}
		to, ok := v.(StreamVisitor)
		if !ok {
			w.fail(ErrStream)
			return
		}
		for n := w.elements(1); n > 0 && w.err == nil; n-- {
			first := w.string()
			if w.err != nil || len(first) != streamIDBytes {
				w.fail(ErrFormat)
				return
			}
			id := readStreamID(first)
			if entries := w.string(); w.err == nil {
				to.Node(id, entries)
			}
		}
		h := StreamHead{Length: w.count(), Last: w.streamID(), Uncounted: layout == 1}
		if layout >= 2 {
			h.First, h.MaxDeleted, h.Added = w.streamID(), w.streamID(), w.count()
		}
		if w.err == nil {
			to.Head(h)
		}
		for n := w.elements(1); n > 0 && w.err == nil; n-- {
			w.streamGroup(to, layout)
		}
		if layout >= 4 {
			w.counts(2) // limits for the data of producers
			if w.count() > 0 {
				w.fail(ErrStreamProducers)
			}
			w.counts(2) // counts of added and refused entries
		}
	}
}

// visitStream returns the Visitor that receives a stream, or nil if there is
// none.
func (v *collector) visitStream() Visitor {
	if v.Large == nil {
		return nil
	}
	v.onward = v.Large(Stream)
	return v.onward
}

// streamID reads an ID that is written as two numbers.
func (w *window) streamID() StreamID { return StreamID{w.count(), w.count()} }

// fixedStreamID reads an ID that is written as bytes.
func (w *window) fixedStreamID() StreamID {
	if p := w.bytes(streamIDBytes); p != nil {
		return readStreamID(p)
	}
	return StreamID{}
}

func (w *window) streamGroup(to StreamVisitor, layout int) {
	name := append([]byte(nil), w.string()...)
	g := StreamGroup{Name: name, Last: w.streamID()}
	if layout >= 2 {
		g.Read = int64(w.count())
	}
	if w.err != nil {
		return
	}
	to.Group(g)
	for n := w.elements(streamIDBytes); n > 0 && w.err == nil; n-- {
		if p := (StreamPending{w.fixedStreamID(), w.fixed64(), w.count()}); w.err == nil {
			to.Pending(p)
		}
	}
	for n := w.elements(1); n > 0 && w.err == nil; n-- {
		name = append(name[:0], w.string()...)
		seen := w.fixed64()
		if layout >= 3 {
			w.fixed64() // the consumer's active time, which Redis 7.0 does not store
		}
		if w.err != nil {
			return
		}
		to.Consumer(name, seen)
		for n := w.elements(streamIDBytes); n > 0 && w.err == nil; n-- {
			if id := w.fixedStreamID(); w.err == nil {
				to.Owns(id)
			}
		}
	}
	if layout >= 5 && w.count() > 0 {
		w.fail(ErrStreamReturned)
	}
}

// Numbers writes numbers in the variable-length format of AppendLength.
func (e *Encoder) Numbers(all ...uint64) {
	for _, n := range all {
		e.Data = AppendLength(e.Data, n)
	}
}

// StreamNode writes a node of a stream.
func (e *Encoder) StreamNode(first StreamID, entries []byte) {
	id := first.bytes()
	e.Text(id[:])
	e.Text(entries)
}

// StreamHead writes the data after the nodes of a stream.
func (e *Encoder) StreamHead(h StreamHead) {
	e.Numbers(h.Length, h.Last.Millis, h.Last.Seq, h.First.Millis, h.First.Seq, h.MaxDeleted.Millis, h.MaxDeleted.Seq, h.Added)
}

// StreamGroup writes the start of a group.
func (e *Encoder) StreamGroup(g StreamGroup) {
	e.Text(g.Name)
	e.Numbers(g.Last.Millis, g.Last.Seq, uint64(g.Read))
}

// StreamPending writes an entry that a group has delivered.
func (e *Encoder) StreamPending(p StreamPending) {
	e.StreamOwns(p.ID)
	e.millis(p.AtMillis)
	e.Numbers(p.Count)
}

// StreamConsumer writes the start of a consumer.
func (e *Encoder) StreamConsumer(name []byte, seenAtMillis int64) {
	e.Text(name)
	e.millis(seenAtMillis)
}

// StreamOwns writes the ID of an entry that was delivered to a consumer.
func (e *Encoder) StreamOwns(id StreamID) {
	if e.Full != nil && len(e.Data) >= FullBytes {
		e.Full()
	}
	p := id.bytes()
	e.Data = append(e.Data, p[:]...)
}

func (e *Encoder) millis(at int64) { e.Data = binary.LittleEndian.AppendUint64(e.Data, uint64(at)) }
