package rdb

import "testing"

// TestTrackedCollections compares the results with the replies of Redis 8.8 to
// MEMORY USAGE, without the 8 bytes that the key took outside its object.
func TestTrackedCollections(t *testing.T) {
	m := newModel(&Info{Product: Redis, Server: "8.8.0"}, false)
	for n, want := range map[uint64]uint64{129: 7675, 256: 13136, 600: 34072, 1000: 51272, 2000: 102464} {
		if got := m.set(n, n*m.member(17)); got != want-8 {
			t.Errorf("a set of %d members: %d bytes, want %d", n, got, want-8)
		}
	}
	for _, test := range []struct{ nodes, packed, want uint64 }{{1, 52, 316}, {1, 2428, 2692}, {10, 25639, 26407}, {20, 51235, 52507}} {
		got, want := m.stream(&radixTree{ids: test.nodes}, test.packed-10, 10), test.want-8
		if max(got, want)-min(got, want) > want/100 {
			t.Errorf("a stream of %d nodes: %d bytes, want %d", test.nodes, got, want)
		}
	}
	for _, expires := range []bool{false, true} {
		for length, want := range map[uint64]Encoding{31: EncodingEmbedded, 32: EncodingRaw} {
			if got := m.stringEncoding(EncodingRaw, 10, expires, length); got != want {
				t.Errorf("a string of %d bytes, 10-byte key, expires = %v: got %s, want %s", length, expires, got, want)
			}
		}
	}
}
