package plane

import (
	"sync"
	"sync/atomic"

	"slotbench/server/internal/gossip"
)

// encodedMessage is a message in the format of Redis's cluster bus. All links
// that send it share its memory. The users field is its reference count.
type encodedMessage struct {
	bytes []byte
	users atomic.Int32
}

var messagePool = sync.Pool{New: func() any { return new(encodedMessage) }}

// share adds a user of the message, and returns the message.
func (p *encodedMessage) share() *encodedMessage {
	p.users.Add(1)
	return p
}

// remainderOf returns a new message that holds the bytes of p from position n,
// and has one user.
func remainderOf(p *encodedMessage, n int) *encodedMessage {
	rest := messagePool.Get().(*encodedMessage).share()
	rest.bytes = append(rest.bytes[:0], p.bytes[n:]...)
	return rest
}

// release removes a user of the message. After the last one, its memory may be
// reused.
func (p *encodedMessage) release() {
	if p.users.Add(-1) == 0 && cap(p.bytes) <= keepBytes {
		messagePool.Put(p)
	}
}

// messageEncoder encodes messages. A step often sends the same message to many
// nodes, in two versions: with and without extensions. So the encoder keeps the
// last two results.
type messageEncoder struct {
	messages [2]*gossip.Message
	encoded  [2]*encodedMessage
	next     int
}

func (k *messageEncoder) encode(m *gossip.Message) *encodedMessage {
	for i, known := range k.messages {
		if known == m {
			return k.encoded[i]
		}
	}
	if old := k.encoded[k.next]; old != nil {
		old.release()
	}
	p := messagePool.Get().(*encodedMessage).share()
	p.bytes = AppendMessage(p.bytes[:0], m)
	k.messages[k.next], k.encoded[k.next] = m, p
	k.next = (k.next + 1) % len(k.encoded)
	return p
}

// done releases the results that the encoder has kept.
func (k *messageEncoder) done() {
	for _, p := range k.encoded {
		if p != nil {
			p.release()
		}
	}
}

// traffic counts the messages and bytes on all links.
type traffic struct {
	sent, received, refused, overflowed atomic.Uint64
	bytesSent, bytesReceived            atomic.Uint64
}

// Traffic holds the message and byte counts of all links since startup.
type Traffic struct {
	Sent, Received           uint64 // Sent includes messages that are still queued
	BytesSent, BytesReceived uint64
	Refused                  uint64 // messages that could not be parsed
	Overflowed               uint64 // links closed because the other node read too slowly
}

// Traffic returns the current counts for all links.
func (l *Links) Traffic() Traffic {
	t := &l.traffic
	return Traffic{
		Sent: t.sent.Load(), Received: t.received.Load(), BytesSent: t.bytesSent.Load(), BytesReceived: t.bytesReceived.Load(),
		Refused: t.refused.Load(), Overflowed: t.overflowed.Load(),
	}
}
