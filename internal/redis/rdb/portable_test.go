package rdb

import (
	"bytes"
	"testing"

	"slotbench/internal/redis/peer"
)

// Replies of Redis 8.0 to DUMP: a set with a, b and 7, and a stream with two
// entries, of which consumer c of group g has read the first.
const (
	packedSet = "\x14\x0f\x0f\x00\x00\x00\x03\x00\x81\x61\x02\x81\x62\x02\x07\x01\xff\x0c\x00\xc8\xdc\x80\xab\xe9\x6f\x60\x1a"
	newStream = "\x15\x01\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x28\x28\x00\x00\x00\x0f\x00\x02\x01\x00\x01\x01\x01\x81\x66\x02\x00\x01\x02\x01\x00\x01\x00\x01\x81\x76\x02\x04\x01\x02\x01\x01\x01\x00\x01\x81\x77\x02\x04\x01\xff\x02\x02\x01\x01\x01\x00\x00\x02\x01\x01\x67\x01\x01\x01\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x92\x77\x0a\xa3\xa2\x01\x00\x00\x01\x01\x01\x63\x92\x77\x0a\xa3\xa2\x01\x00\x00\x92\x77\x0a\xa3\xa2\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x0c\x00\x00\x12\x00\x18\xe0\xa1\x26\x9d"
)

// Replies of Redis 8.8 to DUMP: a stream like the one above with a third entry
// from a producer, and a stream whose consumer has released the entry with XNACK.
const (
	producedStream = "\x1b\x01\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x40\x41\x41\x00\x00\x00\x16\x00\x03\x01\x00\x01\x01\x01\x81\x66\x02\x00\x01\x02\x01\x00\x01\x00\x01\x81\x76\x02\x04\x01\x02\x01\x01\x01\x00\x01\x81\x77\x02\x04\x01\x00\x01\xf4\xe9\xac\x11\xa4\xa2\x01\x00\x00\x09\xdf\xff\x02\x01\x01\x81\x61\x02\x81\x62\x02\x06\x01\xff\x03\x81\x00\x00\x01\xa2\xa4\x11\xac\xea\x00\x01\x01\x00\x00\x03\x01\x01\x67\x01\x01\x01\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\xa2\x9e\x11\xa4\xa2\x01\x00\x00\x01\x01\x01\x63\xa2\x9e\x11\xa4\xa2\x01\x00\x00\xa2\x9e\x11\xa4\xa2\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x40\x64\x40\x64\x01\x02\x70\x31\x01\x02\x69\x31\x81\x00\x00\x01\xa2\xa4\x11\xac\xea\x00\x01\x00\x0e\x00\x58\x20\x3f\x34\x85\x3f\x06\x37"
	nackedStream   = "\x1b\x01\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x28\x28\x00\x00\x00\x0f\x00\x02\x01\x00\x01\x01\x01\x81\x66\x02\x00\x01\x02\x01\x00\x01\x00\x01\x81\x76\x02\x04\x01\x02\x01\x01\x01\x00\x01\x81\x77\x02\x04\x01\xff\x02\x02\x01\x01\x01\x00\x00\x02\x01\x01\x67\x01\x01\x01\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01\x01\x01\x63\xa2\x9e\x11\xa4\xa2\x01\x00\x00\xa2\x9e\x11\xa4\xa2\x01\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x40\x64\x40\x64\x00\x00\x00\x0e\x00\x53\xbe\x74\x04\x05\x6a\x87\x1e"
)

func TestWiden(t *testing.T) {
	for _, test := range []struct {
		name     string
		t        Type
		version  uint16
		want     uint16
		readable bool
	}{
		{"string of Valkey 9", TypeString, ValkeyVersion, versionOfRedis5, true},
		{"string of a future version", TypeString, 99, versionOfRedis5, true},
		{"listpack of Redis 8", TypeHashListpack, NewestRedis, versionOfRedis70, true},
		{"packed set of Redis 8", TypeSetListpack, NewestRedis, versionOfRedis72, true},
		{"hash of Redis 8 with fields that expire", typeHashExpiring, NewestRedis, NewestRedis, true},
		{"string of Redis 4", TypeString, 8, 8, true},
	} {
		payload := AppendPayload(nil, test.t, test.version, AppendString(nil, []byte("value")))
		Widen(payload)
		version := uint16(payload[len(payload)-footerBytes]) // little-endian
		if version != test.want {
			t.Errorf("%s: version %d, want %d", test.name, version, test.want)
		}
		if _, _, err := open(payload); err != nil {
			t.Errorf("%s: %v", test.name, err)
		}
	}
	damaged := AppendPayload(nil, TypeString, ValkeyVersion, AppendString(nil, []byte("value")))
	damaged[3]++
	before := bytes.Clone(damaged)
	if Widen(damaged); !bytes.Equal(damaged, before) {
		t.Error("Widen modified a damaged payload; want it unchanged")
	}
}

// TestOlderIsReadByRedis restores payloads of Redis 8 on a real server, which
// may be Redis 7.0.
func TestOlderIsReadByRedis(t *testing.T) {
	c := peer.Dial(t, peer.Start(t))
	c.Text("RESTORE", "p", "0", string(Older([]byte(packedSet))))
	c.Text("RESTORE", "s", "0", string(Older([]byte(newStream))))
	if n := c.Text("SCARD", "p") + c.Text("SISMEMBER", "p", "b") + c.Text("SISMEMBER", "p", "7"); n != "311" {
		t.Errorf("restored set: SCARD and two SISMEMBER replies = %s, want 311", n)
	}
	c.Text("RESTORE", "i", "0", string(Older([]byte(producedStream))))
	for key, entries := range map[string]string{"s": "2", "i": "3"} {
		pending := c.Value("XPENDING", key, "g")
		if got := pending.Elems[1].Text; got != "1-1" || c.Text("XLEN", key) != entries {
			t.Errorf("restored stream %s has the wrong length or pending entries; XPENDING = %v", key, pending)
		}
	}
	if older := Older([]byte(nackedStream)); string(older) != nackedStream {
		t.Errorf("Older converted a stream with XNACKed entries to %x; want it unchanged", older)
	}
}

func FuzzOlder(f *testing.F) {
	f.Add([]byte(packedSet))
	f.Add([]byte(newStream))
	f.Add([]byte(producedStream))
	f.Add([]byte(nackedStream))
	f.Fuzz(func(t *testing.T, payload []byte) {
		before := bytes.Clone(payload)
		older := Older(payload)
		if !bytes.Equal(payload, before) {
			t.Fatal("Older modified its argument")
		}
		if _, _, err := open(older); err != nil && !bytes.Equal(older, payload) {
			t.Fatalf("Older produced an unreadable payload: %v", err)
		}
	})
}

// TestKeptWhole compares kept values that are longer than the skimmer's buffer
// with those in the file.
func TestKeptWhole(t *testing.T) {
	var file bytes.Buffer
	w := NewWriter(&file, Format{})
	long := bytes.Repeat([]byte("long"), windowBytes)
	texts := [][]byte{[]byte("short"), long, []byte("12"), long[:windowBytes-3], nil}
	if err := w.Begin(); err != nil {
		t.Fatal(err)
	}
	var e Encoder
	for i, text := range texts {
		e.Key(TypeString, []byte{byte('a' + i)}, 0)
		e.Text(text)
	}
	if err := w.Chunk(e.Chunk); err != nil {
		t.Fatal(err)
	}
	if err := w.End(); err != nil {
		t.Fatal(err)
	}
	s := NewSkimmer(&file, true)
	s.KeepWhole()
	for i, text := range texts {
		if _, err := s.Next(); err != nil {
			t.Fatal(err)
		}
		kept, _, value := s.Kept()
		if kept != TypeString || !bytes.Equal(value, AppendString(nil, text)) {
			t.Errorf("string %d (%d bytes) was kept as %d bytes of type %d", i, len(text), len(value), kept)
		}
	}
}

func TestWidestVersion(t *testing.T) {
	for _, test := range []struct {
		kind          Type
		version, want uint16
	}{
		{TypeString, 12, 9},
		{TypeString, 6, 6}, // a version is never raised
		{TypeString, ValkeyVersion, 9},
		{TypeHashListpack, 12, 10},
		{TypeSetListpack, ValkeyVersion, 11},
		{typeModule2, 12, 12},
		{TypeHashExpiring, ValkeyVersion, ValkeyVersion}, // the number means another type to Redis
	} {
		if got := WidestVersion(test.kind, test.version); got != test.want {
			t.Errorf("type %d of version %d: got %d, want %d", test.kind, test.version, got, test.want)
		}
	}
}
