package plane

import (
	"bufio"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"slotbench/server/internal/raft"
)

// On a new connection, the accepting node begins by sending the magic string
// and a nonce. The other node answers with a hello (hello.go), and gets one
// back. Then both send frames:
//
//	length of the rest, 4 bytes | kind, 1 byte | content
//
// The magic string contains the version of the protocol.
const magic = "slotbench raft 1"

const (
	nonceBytes = 16
	frameHead  = 5
	// maxFrameBytes is the maximum frame size. Even a snapshot of the
	// largest cluster is smaller.
	maxFrameBytes = 64 << 20
)

// kind is the kind of a frame.
type kind byte

const (
	helloFrame   kind = 'h'
	raftFrame    kind = 'r'
	beatFrame    kind = 'b'
	grantFrame   kind = 'g'
	joinFrame    kind = 'j'
	relayFrame   kind = 'v' // the numbers of sender and receiver, 8 bytes each, and the frame of their message
	publishFrame kind = 'p' // a message for the subscribers of a channel
	shardFrame   kind = 's' // a message for the subscribers of a shard channel
)

// request is the content of a join frame.
type request struct {
	raft.Node
	Behind []uint64 `json:"behind,omitempty"`
}

// prove returns the proof that this node knows the password of another node.
// nonce comes from that node's greeting.
func prove(password string, nonce []byte) []byte {
	if password == "" {
		return nil
	}
	mac := hmac.New(sha256.New, []byte(password))
	mac.Write(nonce)
	return mac.Sum(nil)
}

func newGreeting() (greeting, nonce []byte) {
	greeting = append([]byte(magic), make([]byte, nonceBytes)...)
	nonce = greeting[len(magic):]
	_, _ = rand.Read(nonce) // never fails
	return greeting, nonce
}

func readGreeting(from io.Reader) (nonce []byte, err error) {
	greeting := make([]byte, len(magic)+nonceBytes)
	if _, err := io.ReadFull(from, greeting); err != nil {
		return nil, err
	}
	if string(greeting[:len(magic)]) != magic {
		return nil, errors.New("the peer is not a slotbench node of this version with --control raft")
	}
	return greeting[len(magic):], nil
}

// newFrame returns a frame.
func newFrame(k kind, content []byte) []byte {
	frame := make([]byte, 0, 4+1+len(content))
	frame = binary.BigEndian.AppendUint32(frame, uint32(1+len(content)))
	return append(append(frame, byte(k)), content...)
}

// readFrame reads the next frame. It allocates memory only for bytes that have
// arrived, whatever length the frame announces.
func readFrame(from *bufio.Reader) (k kind, content []byte, err error) {
	var head [frameHead]byte
	if _, err := io.ReadFull(from, head[:]); err != nil {
		return 0, nil, err
	}
	length := int64(binary.BigEndian.Uint32(head[:]))
	if length < 1 || length > maxFrameBytes {
		return 0, nil, fmt.Errorf("invalid frame length: %d bytes", length)
	}
	if length-1 <= int64(from.Size()) {
		content = make([]byte, length-1)
		_, err = io.ReadFull(from, content)
		return kind(head[4]), content, err
	}
	content, err = io.ReadAll(io.LimitReader(from, length-1))
	if err == nil && int64(len(content)) < length-1 {
		err = io.ErrUnexpectedEOF
	}
	return kind(head[4]), content, err
}

// encodeMessage returns a frame with the message.
func encodeMessage(m raft.Message) []byte {
	var k kind
	var content []byte
	var err error
	switch {
	case m.Raft != nil:
		k = raftFrame
		content, err = proto.Marshal(m.Raft)
	case m.Beat != nil:
		k = beatFrame
		content, err = json.Marshal(m.Beat)
	case m.Grant != nil:
		k = grantFrame
		content, err = json.Marshal(m.Grant)
	case m.Relayed != nil:
		k = relayFrame
		content = binary.BigEndian.AppendUint64(content, m.Relayed.From)
		content = binary.BigEndian.AppendUint64(content, m.Relayed.For)
		content = append(content, encodeMessage(*m.Relayed)...)
	default:
		k = joinFrame
		content, err = json.Marshal(request{*m.Join, m.Behind})
	}
	if err != nil {
		panic(err) // cannot happen: these types can always be encoded
	}
	return newFrame(k, content)
}

// decodeMessage returns the message that a frame from another node contains.
func decodeMessage(envelope raft.Message, k kind, content []byte) (m raft.Message, err error) {
	m = envelope
	switch k {
	case raftFrame:
		m.Raft = new(pb.Message)
		err = proto.Unmarshal(content, m.Raft)
	case beatFrame:
		m.Beat = new(raft.Beat)
		err = json.Unmarshal(content, m.Beat)
	case grantFrame:
		m.Grant = new(raft.Grant)
		err = json.Unmarshal(content, m.Grant)
	case relayFrame:
		m.Relayed, err = decodeRelayed(content)
	case joinFrame:
		var r request
		err = json.Unmarshal(content, &r)
		m.Join, m.Behind = &r.Node, r.Behind
	default:
		err = fmt.Errorf("unknown frame kind %q", byte(k))
	}
	return m, err
}

// decodeRelayed returns the message in the content of a relay frame.
func decodeRelayed(content []byte) (*raft.Message, error) {
	const numbersBytes = 16
	if len(content) < numbersBytes+frameHead {
		return nil, errors.New("truncated relayed message")
	}
	envelope := raft.Message{From: binary.BigEndian.Uint64(content), For: binary.BigEndian.Uint64(content[8:])}
	frame := content[numbersBytes:]
	k := kind(frame[frameHead-1])
	if k == relayFrame {
		return nil, errors.New("a message is relayed twice")
	}
	m, err := decodeMessage(envelope, k, frame[frameHead:])
	return &m, err
}

// appendPublished returns the encoding of a published message.
func appendPublished(channel, message []byte) []byte {
	return append(append(binary.BigEndian.AppendUint32(nil, uint32(len(channel))), channel...), message...)
}

func parsePublished(content []byte) (channel, message []byte, err error) {
	if len(content) < 4 || int64(binary.BigEndian.Uint32(content)) > int64(len(content)-4) {
		return nil, nil, errors.New("truncated published message")
	}
	n := 4 + binary.BigEndian.Uint32(content)
	return content[4:n], content[n:], nil
}
