package plane

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"strings"
	"testing"

	"slotbench/server/internal/gossip"
)

var ids = [...]string{strings.Repeat("a", gossip.IDLen), strings.Repeat("b", gossip.IDLen), strings.Repeat("0123456789", 4)}

// messages returns one message of each type. Each has all fields that its type
// allows.
func messages() []*gossip.Message {
	slots := &gossip.Slots{}
	slots.Add(0)
	slots.Add(16383)
	header := gossip.Message{
		Sender: ids[0], Flags: gossip.Myself | gossip.Replica, Of: ids[1], Host: "10.0.0.1", Port: 7001, TLSPort: 7002, BusPort: 17001,
		CurrentEpoch: 1 << 40, ConfigEpoch: 9, Offset: 1 << 50, Slots: slots, Down: true, Paused: true, Forced: true, Extends: true,
	}
	ping := header
	ping.Gossip = []gossip.Rumour{
		{ID: ids[1], Host: "::1", Port: 1, TLSPort: 2, BusPort: 3, Flags: gossip.Failed | gossip.NoFailover, PingSentUnix: 1 << 31, PongUnix: 5},
		{ID: ids[2], Host: "host.example.org", Port: 65535},
	}
	ping.Hostname, ping.Nodename, ping.ShardID = "seven.x", "eight.xy", ids[2]
	ping.Forgotten = []gossip.Forgotten{{ID: ids[1], Seconds: 60}, {ID: ids[2], Seconds: 1}}
	all := []*gossip.Message{&ping, {Type: gossip.Pong, Sender: ids[0]}}
	add := func(t gossip.Type, change func(*gossip.Message)) {
		m := header
		m.Type = t
		change(&m)
		all = append(all, &m)
	}
	none := func(*gossip.Message) {}
	add(gossip.Meet, none)
	add(gossip.Fail, func(m *gossip.Message) { m.Failed = ids[2] })
	add(gossip.Publish, func(m *gossip.Message) { m.Channel, m.Payload = []byte("news"), []byte("a\x00b") })
	add(gossip.PublishShard, func(m *gossip.Message) { m.Channel, m.Payload = []byte{}, []byte{} })
	add(gossip.AuthRequest, none)
	add(gossip.AuthAck, none)
	add(gossip.PauseStart, none)
	add(gossip.Update, func(m *gossip.Message) { m.Claim = &gossip.Claim{ID: ids[1], Epoch: 12, Slots: slots} })
	return all
}

func TestMessagesSurviveTheWire(t *testing.T) {
	for _, m := range messages() {
		frame := AppendMessage([]byte("before"), m)[len("before"):]
		got, err := ParseMessage(frame)
		if err != nil {
			t.Errorf("type %d: %v", m.Type, err)
			continue
		}
		if !reflect.DeepEqual(got, m) {
			t.Errorf("type %d:\n%+v\nwant\n%+v", m.Type, got, m)
		}
		for _, wrong := range [][]byte{frame[:len(frame)-1], frame[:100], nil, append(bytes.Clone(frame), 0), extended(frame)} {
			if _, err := ParseMessage(wrong); err == nil {
				t.Errorf("type %d: ParseMessage accepted a malformed frame of %d bytes (the valid one has %d)", m.Type, len(wrong), len(frame))
			}
		}
	}
}

// extended appends eight bytes to a frame, and corrects the length in the
// frame.
func extended(frame []byte) []byte {
	frame = append(bytes.Clone(frame), 0, 0, 0, 0, 0, 0, 0, 0)
	binary.BigEndian.PutUint32(frame[atLength:], uint32(len(frame)))
	return frame
}

func TestBrokenMessages(t *testing.T) {
	ping := messages()[0]
	gossipEnd := headerLen + len(ping.Gossip)*rumourLen
	for _, c := range []struct {
		at   int
		put  string
		want string
	}{
		{0, "RCmc", "not a cluster bus message: it does not begin with RCmb"},
		{atLength, "\x00\x00\x00\x10", "a message of 16 bytes: want 2256 to 537919488"},
		{atLength, "\xff\xff\xff\xff", "a message of 4294967295 bytes: want 2256 to 537919488"},
		{atVersion, "\x00\x02", "version 2 of the bus protocol: want 1"},
		{atSender, "x", `sender: "xaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" is not a node id`},
		{atOf, "x", `sender's primary: "xbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb" is not a node id`},
		{atHost, "a b", `host "a b0.0.1" has a character that hosts cannot have`},
		{atCount, "\xff\xff", "body of 408 bytes is too short for 65535 rumours of 104 bytes"},
		{atCount, "\x00\x01", "invalid extension size 808530483 with 304 bytes left"},
		{atExtensions, "\xff\xff", "an extension is missing"},
		{atExtensions, "\x00\x00", "200 extra bytes after the rumours and extensions"},
		{headerLen, "B", `rumour: "Bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb" is not a node id`},
		{gossipEnd, "\x00\x00\x00\x00", "invalid extension size 0 with 200 bytes left"},
		{gossipEnd, "\x00\x00\x00\x0c", "invalid extension size 12 with 200 bytes left"},
	} {
		frame := AppendMessage(nil, ping)
		copy(frame[c.at:], c.put)
		if _, err := ParseMessage(frame); err == nil || err.Error() != c.want {
			t.Errorf("%q at %d: %v\nwant %s", c.put, c.at, err, c.want)
		}
	}
}

// TestUnknownExtensionsAreSkipped checks extensions that only newer servers
// send. It also checks host names that Redis 7.0 has damaged while reading its
// file.
func TestUnknownExtensionsAreSkipped(t *testing.T) {
	ping := messages()[0]
	frame := AppendMessage(nil, ping)
	at := headerLen + len(ping.Gossip)*rumourLen
	frame[at+extensionLen] = ','   // now the host name begins with a comma
	frame[at+extensionLen+8+5] = 4 // change the type of the node name's extension to 4
	got, err := ParseMessage(frame)
	if err != nil {
		t.Fatal(err)
	}
	if got.Hostname != "" || got.Nodename != "" || got.ShardID != ping.ShardID {
		t.Errorf("hostname %q, nodename %q, shard %q; want empty names and the original shard id", got.Hostname, got.Nodename, got.ShardID)
	}
}

// FuzzParse checks that a parsed message stays the same when it is encoded and
// parsed again.
func FuzzParse(f *testing.F) {
	for _, m := range messages() {
		f.Add(AppendMessage(nil, m))
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		first, err := ParseMessage(frame)
		if err != nil {
			return
		}
		if first.Type == gossip.Module || first.Type > gossip.PublishShard {
			return // for these types, only the header is parsed
		}
		second, err := ParseMessage(AppendMessage(nil, first))
		if err != nil {
			t.Fatalf("%v: %+v", err, first)
		}
		if !reflect.DeepEqual(first, second) {
			t.Errorf("%+v\nbecame\n%+v", first, second)
		}
	})
}
