package rdb

import "testing"

// The sizes are the replies of real servers to MEMORY USAGE. The tests of cmd/analyze hold the
// corrections against used_memory.
func TestRoundsOtherwise(t *testing.T) {
	for name, c := range map[string]struct {
		server string
		usage  Usage
		want   bool
	}{
		"20 bytes on Debian":          {"7.0.15", Usage{Bytes: 88, NameBytes: 10, Kind: String}, false},
		"a short name on Debian":      {"7.0.15", Usage{Bytes: 48, NameBytes: 6, Kind: String}, false},
		"20 bytes on Redis's build":   {"7.2.11", Usage{Bytes: 80, NameBytes: 10, Kind: String}, true},
		"a newer server has no other": {"8.8.0", Usage{Bytes: 56, NameBytes: 10, Kind: String}, false},
	} {
		if got := NewEstimator(Info{Server: c.server}, false).RoundsOtherwise(&c.usage); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhichTypesAreMiscounted(t *testing.T) {
	for _, c := range []struct {
		server Info
		want   [3]bool // of sets, hashes and streams
	}{
		{Info{Server: "7.0.15"}, [3]bool{false, false, true}},
		{Info{Server: "7.4.2"}, [3]bool{true, false, true}},
		{Info{Server: "8.6.2"}, [3]bool{true, true, true}},
		{Info{Server: "9.1.0", Product: Valkey}, [3]bool{}},
	} {
		e := NewEstimator(c.server, false)
		if got := [3]bool{e.Miscounts(Set), e.Miscounts(Hash), e.Miscounts(Stream)}; got != c.want || e.Miscounts(String) {
			t.Errorf("%s: got %v, want %v", c.server.Server, got, c.want)
		}
	}
}

// The reported sizes are those of Redis 6.2.6. The memory is the rise of its used_memory for each of some
// thousand such streams, without the 16 bytes of a key in the server's table.
func TestStreamsOfRedis62HaveTheirRoom(t *testing.T) {
	e := NewEstimator(Info{Server: "6.2.6"}, false)
	for name, c := range map[string]struct {
		reported, memory uint64
	}{
		"3 entries of 20 bytes":  {700, 4261},
		"40 entries of 50 bytes": {3010, 4256},
	} {
		bytes, _ := e.Corrected(&Usage{Bytes: c.reported, NameBytes: len("feed:1"), Kind: Stream})
		if ratio := float64(bytes) / float64(c.memory); ratio < 0.98 || ratio > 1.02 {
			t.Errorf("%s: %d bytes, want %d", name, bytes, c.memory)
		}
	}
	if e.LacksGroups(&Usage{Bytes: 608, NameBytes: len("feed:1"), Kind: Stream}) {
		t.Error("the group of an empty stream is overlooked")
	}
	before := NewEstimator(Info{Server: "6.0.20"}, false)
	if bytes, room := before.Corrected(&Usage{Bytes: 700, NameBytes: len("feed:1"), Kind: Stream}); bytes > 700 || room > 0 {
		t.Errorf("Redis 6.0 keeps no room, but the stream has %d bytes, with %d of room", bytes, room)
	}
}
