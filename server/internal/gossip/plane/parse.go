package plane

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"slotbench/server/internal/gossip"
)

// ParseMessage parses a message from Redis's cluster bus. frame must hold
// exactly one message. The result does not refer to frame. If the message's
// type is unknown, only its header is parsed.
//
// Names with characters that are not allowed in nodes.conf are left out. Redis
// 7.0 may send a damaged name for a newer server that it has not yet connected
// to.
func ParseMessage(frame []byte) (*gossip.Message, error) { return new(MessageParser).Parse(frame) }

// MessageParser parses the messages of one link, as ParseMessage does. Most
// messages have the same slots as the previous message, and some of the same
// strings. The parser caches both, so that all results share one copy.
type MessageParser struct {
	sender, of, host, hostname, nodename, shardID lastText
	slots                                         *gossip.Slots
}

// lastText is a string cached from the previous message.
type lastText string

// share returns the text as a string. If it equals the previous text, share
// returns that string and allocates nothing.
func (l *lastText) share(text []byte) string {
	if string(text) != string(*l) {
		*l = lastText(text)
	}
	return string(*l)
}

// Parse parses a message as ParseMessage does. The result may share strings and
// slots with earlier results.
func (p *MessageParser) Parse(frame []byte) (*gossip.Message, error) {
	length, err := frameLen(frame)
	switch {
	case err != nil:
		return nil, err
	case length != len(frame):
		return nil, fmt.Errorf("message has %d bytes, but its header says %d", len(frame), length)
	}
	m, err := p.header(frame)
	if err != nil {
		return nil, err
	}
	return m, p.body(m, frame, frame[headerLen:])
}

// frameLen returns the length of the message at the beginning of frame, which
// must have at least atVersion bytes.
func frameLen(frame []byte) (int, error) {
	if len(frame) < atVersion || string(frame[:atLength]) != signature {
		return 0, errors.New("not a cluster bus message: it does not begin with " + signature)
	}
	length := binary.BigEndian.Uint32(frame[atLength:])
	if length < headerLen || length > MaxMessageBytes {
		return 0, fmt.Errorf("a message of %d bytes: want %d to %d", length, headerLen, MaxMessageBytes)
	}
	return int(length), nil
}

func (p *MessageParser) header(frame []byte) (*gossip.Message, error) {
	e := binary.BigEndian
	if v := e.Uint16(frame[atVersion:]); v != version {
		return nil, fmt.Errorf("version %d of the bus protocol: want %d", v, version)
	}
	sender, err := parseID(&p.sender, frame[atSender:])
	if err != nil {
		return nil, fmt.Errorf("sender: %w", err)
	}
	of := ""
	if frame[atOf] != 0 {
		if of, err = parseID(&p.of, frame[atOf:]); err != nil {
			return nil, fmt.Errorf("sender's primary: %w", err)
		}
	}
	host := p.host.share(untilZero(frame[atHost : atHost+hostLen]))
	if !gossip.IsHost(host) {
		return nil, fmt.Errorf("host %q has a character that hosts cannot have", host)
	}
	marks := frame[atMarks]
	return &gossip.Message{
		Type: gossip.Type(e.Uint16(frame[atType:])), Sender: sender, Flags: gossip.Flags(e.Uint16(frame[atFlags:])) & knownFlags,
		Of: of, Host: host, Port: int(e.Uint16(frame[atPort:])), TLSPort: int(e.Uint16(frame[atTLSPort:])), BusPort: int(e.Uint16(frame[atBusPort:])),
		CurrentEpoch: e.Uint64(frame[atCurrentEpoch:]), ConfigEpoch: e.Uint64(frame[atConfigEpoch:]), Offset: int64(e.Uint64(frame[atOffset:])),
		Slots: p.share(frame[atSlots:]), Down: frame[atState] != 0,
		Paused: marks&paused != 0, Forced: marks&forced != 0, Extends: marks&extends != 0,
	}, nil
}

// body parses the part after the header.
func (p *MessageParser) body(m *gossip.Message, frame, body []byte) error {
	want := 0
	switch m.Type {
	case gossip.Ping, gossip.Pong, gossip.Meet:
		return p.gossip(m, frame, body)
	case gossip.Fail:
		want = gossip.IDLen
	case gossip.Update:
		want = updateLen
	case gossip.AuthRequest, gossip.AuthAck, gossip.PauseStart:
	case gossip.Publish, gossip.PublishShard:
		return parsePublish(m, body)
	default:
		return nil
	}
	if len(body) != want {
		return fmt.Errorf("%d bytes after the header of a message of type %d: want %d", len(body), m.Type, want)
	}
	var err error
	switch m.Type {
	case gossip.Fail:
		m.Failed, err = parseID(new(lastText), body)
	case gossip.Update:
		m.Claim = &gossip.Claim{Epoch: binary.BigEndian.Uint64(body)}
		m.Claim.ID, err = parseID(new(lastText), body[8:])
		if slots := body[8+gossip.IDLen:]; !bytes.Equal(slots, zeros[:]) {
			m.Claim.Slots = (*gossip.Slots)(bytes.Clone(slots))
		}
	}
	return err
}

// share returns the set of slots that the sender claims. If it equals the
// previous message's set, share returns that one.
func (p *MessageParser) share(claimed []byte) *gossip.Slots {
	claimed = claimed[:slotsLen]
	switch {
	case p.slots != nil && bytes.Equal(claimed, p.slots[:]):
	case bytes.Equal(claimed, zeros[:]):
		return nil
	default:
		p.slots = (*gossip.Slots)(bytes.Clone(claimed))
	}
	return p.slots
}

func parsePublish(m *gossip.Message, body []byte) error {
	const lengths = 8
	if len(body) < lengths {
		return errors.New("a published message has no lengths")
	}
	channel, payload := binary.BigEndian.Uint32(body), binary.BigEndian.Uint32(body[4:])
	body = body[lengths:]
	if uint64(channel)+uint64(payload) != uint64(len(body)) {
		return fmt.Errorf("a published message has a channel of %d bytes and a payload of %d in %d bytes", channel, payload, len(body))
	}
	body = bytes.Clone(body)
	m.Channel, m.Payload = body[:channel:channel], body[channel:]
	return nil
}

// gossip parses the reports about other nodes, called rumours, and the
// extensions.
func (p *MessageParser) gossip(m *gossip.Message, frame, body []byte) error {
	count := int(binary.BigEndian.Uint16(frame[atCount:]))
	if len(body) < count*rumourLen {
		return fmt.Errorf("body of %d bytes is too short for %d rumours of %d bytes", len(body), count, rumourLen)
	}
	if count > 0 {
		m.Gossip = make([]gossip.Rumour, count)
		text := string(body[:count*rumourLen]) // one copy shared by all ids and hosts
		for i := range m.Gossip {
			if err := parseRumour(&m.Gossip[i], body[i*rumourLen:], text[i*rumourLen:]); err != nil {
				return err
			}
		}
	}
	body = body[count*rumourLen:]
	if m.Extends {
		for range binary.BigEndian.Uint16(frame[atExtensions:]) {
			size, err := p.extension(m, body)
			if err != nil {
				return err
			}
			body = body[size:]
		}
	}
	if len(body) > 0 {
		return fmt.Errorf("%d extra bytes after the rumours and extensions", len(body))
	}
	return nil
}

// parseRumour parses the rumour at the beginning of body. text is a string with
// the same bytes, from which the id and the host are sliced.
func parseRumour(r *gossip.Rumour, body []byte, text string) error {
	const atHost = gossip.IDLen + 8
	e := binary.BigEndian
	r.ID = text[:gossip.IDLen]
	if !gossip.IsID(r.ID) {
		return fmt.Errorf("rumour: %q is not a node id", r.ID)
	}
	size := len(untilZero(body[atHost : atHost+hostLen]))
	r.Host = text[atHost : atHost+size]
	if !gossip.IsHost(r.Host) {
		return fmt.Errorf("host %q has a character that hosts cannot have", r.Host)
	}
	r.PingSentUnix, r.PongUnix = int64(e.Uint32(body[gossip.IDLen:])), int64(e.Uint32(body[gossip.IDLen+4:]))
	rest := body[atHost+hostLen:]
	r.Port, r.BusPort, r.TLSPort = int(e.Uint16(rest)), int(e.Uint16(rest[2:])), int(e.Uint16(rest[6:]))
	r.Flags = gossip.Flags(e.Uint16(rest[4:])) & knownFlags
	return nil
}

// extension parses the extension at the beginning of body, and returns its
// size.
func (p *MessageParser) extension(m *gossip.Message, body []byte) (int, error) {
	if len(body) < extensionLen {
		return 0, errors.New("an extension is missing")
	}
	size, kind := binary.BigEndian.Uint32(body), binary.BigEndian.Uint16(body[4:])
	if size < extensionLen || size%extensionLen != 0 || uint64(size) > uint64(len(body)) {
		return 0, fmt.Errorf("invalid extension size %d with %d bytes left", size, len(body))
	}
	data := body[extensionLen:size]
	var err error
	switch kind {
	case extHostname:
		m.Hostname = parseName(&p.hostname, data)
	case extNodename:
		m.Nodename = parseName(&p.nodename, data)
	case extForgotten:
		if len(data) < gossip.IDLen+8 {
			return 0, fmt.Errorf("extension of %d bytes is too short for a forgotten node", size)
		}
		f := gossip.Forgotten{Seconds: int64(min(binary.BigEndian.Uint64(data[gossip.IDLen:]), math.MaxInt32))}
		f.ID, err = parseID(new(lastText), data)
		m.Forgotten = append(m.Forgotten, f)
	case extShardID:
		if len(data) < gossip.IDLen {
			return 0, fmt.Errorf("extension of %d bytes is too short for a shard id", size)
		}
		m.ShardID, err = parseID(&p.shardID, data)
	}
	return int(size), err
}

// parseID parses the id at the beginning of text. If it equals *last, parseID
// returns that string and allocates nothing.
func parseID(last *lastText, text []byte) (string, error) {
	text = text[:gossip.IDLen]
	if string(text) == string(*last) {
		return string(*last), nil
	}
	id := string(text)
	if !gossip.IsID(id) {
		return "", fmt.Errorf("%q is not a node id", id)
	}
	*last = lastText(id)
	return id, nil
}

func parseName(last *lastText, text []byte) string {
	if name := last.share(untilZero(text)); gossip.IsName(name) {
		return name
	}
	return ""
}

func untilZero(text []byte) []byte {
	text, _, _ = bytes.Cut(text, []byte{0})
	return text
}
