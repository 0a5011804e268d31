package plane

import (
	"cmp"
	"encoding/binary"
	"math"

	"slotbench/server/internal/gossip"
)

// A message has a header, which includes the slots that the sender claims, and
// a body that depends on its type. All numbers are big-endian. These are the
// positions of the header's fields:
const (
	atLength       = 4 // length of the whole message
	atVersion      = 8
	atPort         = 10
	atType         = 12
	atCount        = 14 // number of rumours, which are reports about other nodes
	atCurrentEpoch = 16
	atConfigEpoch  = 24
	atOffset       = 32
	atSender       = 40
	atSlots        = 80
	atOf           = 2128 // id of the sender's primary, or zeros
	atHost         = 2168
	atExtensions   = 2214 // number of extensions; 30 unused bytes follow
	atTLSPort      = 2246
	atBusPort      = 2248
	atFlags        = 2250
	atState        = 2252 // 0: the cluster serves clients
	atMarks        = 2253 // the flags of the message, in the first of 3 bytes
	headerLen      = 2256
)

const (
	signature = "RCmb"
	version   = 1
	hostLen   = 46 // size of the field for a host, including a final zero
	slotsLen  = len(gossip.Slots{})

	rumourLen    = 104
	extensionLen = 8 // size of an extension's header; the text after it is padded to a multiple of this size
	updateLen    = 8 + gossip.IDLen + slotsLen

	// knownFlags is a mask of the node flags that this package understands.
	// Newer servers have more, such as the flag for shorter headers.
	knownFlags = gossip.NoFailover<<1 - 1
)

// The flags of a message.
const (
	paused  = 1 << iota
	forced  // the sender requests a vote although its primary is alive
	extends // the sender understands extensions, and the message may have some
)

// The types of extensions. Redis 8 and Valkey use types 4 and above for
// conflicting purposes. slotbench ignores those types and never sends them.
const (
	extHostname = iota
	extNodename
	extForgotten
	extShardID
)

// MaxMessageBytes is the largest size of a message. It is enough for the
// largest value in Redis, 512 MiB, with 1 MiB for the other fields.
const MaxMessageBytes = 512<<20 + 1<<20

// AppendMessage appends the message to b, in the format of Redis's cluster bus.
func AppendMessage(b []byte, m *gossip.Message) []byte {
	start := len(b)
	b = appendHeader(b, m)
	switch m.Type {
	case gossip.Ping, gossip.Pong, gossip.Meet:
		b = appendGossip(b, start, m)
	case gossip.Fail:
		b = appendText(b, m.Failed, gossip.IDLen)
	case gossip.Update:
		claim := cmp.Or(m.Claim, &gossip.Claim{})
		b = binary.BigEndian.AppendUint64(b, claim.Epoch)
		b = appendText(b, claim.ID, gossip.IDLen)
		b = appendSlots(b, claim.Slots)
	case gossip.Publish, gossip.PublishShard:
		b = binary.BigEndian.AppendUint32(b, uint32(len(m.Channel)))
		b = binary.BigEndian.AppendUint32(b, uint32(len(m.Payload)))
		b = append(b, m.Channel...)
		b = append(b, m.Payload...)
	}
	binary.BigEndian.PutUint32(b[start+atLength:], uint32(len(b)-start))
	return b
}

// appendHeader appends the header. The length and the numbers of rumours and
// extensions are not known yet, and are written later.
func appendHeader(b []byte, m *gossip.Message) []byte {
	e := binary.BigEndian
	b = append(b, signature+"\x00\x00\x00\x00"...)
	b = e.AppendUint16(b, version)
	b = e.AppendUint16(b, uint16(m.Port))
	b = e.AppendUint16(b, uint16(m.Type))
	b = append(b, 0, 0)
	b = e.AppendUint64(b, m.CurrentEpoch)
	b = e.AppendUint64(b, m.ConfigEpoch)
	b = e.AppendUint64(b, uint64(m.Offset))
	b = appendText(b, m.Sender, gossip.IDLen)
	b = appendSlots(b, m.Slots)
	b = appendText(b, m.Of, gossip.IDLen)
	b = appendHost(b, m.Host)
	b = append(b, zeros[:atTLSPort-atExtensions]...)
	b = e.AppendUint16(b, uint16(m.TLSPort))
	b = e.AppendUint16(b, uint16(m.BusPort))
	b = e.AppendUint16(b, uint16(m.Flags&knownFlags))
	b = append(b, bit(m.Down, 1), bit(m.Paused, paused)|bit(m.Forced, forced)|bit(m.Extends, extends), 0, 0)
	return b
}

// appendGossip appends the rumours and extensions of the message that begins at
// b[start].
func appendGossip(b []byte, start int, m *gossip.Message) []byte {
	e := binary.BigEndian
	rumours := m.Gossip[:min(len(m.Gossip), math.MaxUint16)]
	for i := range rumours {
		r := &rumours[i]
		b = appendText(b, r.ID, gossip.IDLen)
		b = e.AppendUint32(b, uint32(r.PingSentUnix))
		b = e.AppendUint32(b, uint32(r.PongUnix))
		b = appendHost(b, r.Host)
		b = e.AppendUint16(b, uint16(r.Port))
		b = e.AppendUint16(b, uint16(r.BusPort))
		b = e.AppendUint16(b, uint16(r.Flags&knownFlags))
		b = e.AppendUint16(b, uint16(r.TLSPort))
		b = append(b, 0, 0)
	}
	e.PutUint16(b[start+atCount:], uint16(len(rumours)))

	extensions := 0
	begin := func(kind, size int) {
		extensions++
		b = e.AppendUint32(b, uint32(extensionLen+padded(size)))
		b = e.AppendUint16(b, uint16(kind))
		b = append(b, 0, 0)
	}
	if m.Hostname != "" {
		begin(extHostname, len(m.Hostname)+1)
		b = appendText(b, m.Hostname, padded(len(m.Hostname)+1))
	}
	if m.Nodename != "" {
		begin(extNodename, len(m.Nodename)+1)
		b = appendText(b, m.Nodename, padded(len(m.Nodename)+1))
	}
	for _, f := range m.Forgotten[:min(len(m.Forgotten), math.MaxUint16-extShardID)] {
		begin(extForgotten, gossip.IDLen+8)
		b = appendText(b, f.ID, gossip.IDLen)
		b = e.AppendUint64(b, uint64(f.Seconds))
	}
	if m.ShardID != "" {
		begin(extShardID, gossip.IDLen)
		b = appendText(b, m.ShardID, gossip.IDLen)
	}
	if extensions > 0 {
		e.PutUint16(b[start+atExtensions:], uint16(extensions))
		b[start+atMarks] |= extends
	}
	return b
}

var zeros [slotsLen]byte

func appendSlots(b []byte, slots *gossip.Slots) []byte {
	if slots == nil {
		return append(b, zeros[:]...)
	}
	return append(b, slots[:]...)
}

// appendText appends a text, followed by zeros up to the given size.
func appendText(b []byte, text string, size int) []byte {
	text = text[:min(len(text), size)]
	b = append(b, text...)
	return append(b, zeros[:size-len(text)]...)
}

// appendHost appends a host. If the host is too long, it appends an empty one,
// since a truncated host would name a different machine. The receivers then use
// the address from which the connection comes.
func appendHost(b []byte, host string) []byte {
	if len(host) >= hostLen {
		host = ""
	}
	return appendText(b, host, hostLen)
}

// padded rounds a size up to the next multiple of extensionLen.
func padded(size int) int { return (size + extensionLen - 1) / extensionLen * extensionLen }

func bit(set bool, value byte) byte {
	if set {
		return value
	}
	return 0
}
