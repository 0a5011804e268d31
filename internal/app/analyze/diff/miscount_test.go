package diff

import (
	"testing"

	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
)

func TestIsMiscounted(t *testing.T) {
	for name, c := range map[string]struct {
		bytes, hashBytes, pending uint64
		unexplained               int64
		filtered, want            bool
	}{
		"a tiny hash":                   {bytes: 20e6, hashBytes: 50},
		"a tiny hash, and other memory": {bytes: 20e6, hashBytes: 50, unexplained: 9e6},
		"a tiny hash, and a filter":     {bytes: 20e6, hashBytes: 50, filtered: true},
		"hashes that add up":            {bytes: 20e6, hashBytes: 20e6},
		"hashes that do not":            {bytes: 20e6, hashBytes: 20e6, unexplained: -5e6, want: true},
		"hashes without a witness":      {bytes: 20e6, hashBytes: 20e6, filtered: true, want: true},
		"pending entries that add up":   {bytes: 20e6, pending: 20e3},
		"pending entries that do not":   {bytes: 20e6, pending: 20e3, unexplained: -15e6, want: true},
		"too few of them to tell":       {bytes: 1e6, pending: 1e3, want: true},
	} {
		server := footprint.Server{Miscounts: true, Compared: !c.filtered, Keys: c.bytes, Unexplained: c.unexplained}
		s := &keyset.Summary{Inputs: []keyset.Note{{Format: keyset.Live, Servers: []footprint.Server{server}}}}
		s.Bytes = c.bytes
		s.Values.Kinds[rdb.Hash][0] = keyset.Total{Keys: 1, Bytes: c.hashBytes}
		s.Streams = make([]keyset.Stream, 1)
		s.Streams[0].Bytes = c.bytes
		s.Streams[0].Pending = c.pending
		if got := isMiscounted(s); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
