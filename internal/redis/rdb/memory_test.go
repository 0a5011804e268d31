package rdb

import (
	"math"
	"testing"
)

// TestTrackedCollections compares the results with the replies of Redis 8.8 to
// MEMORY USAGE, without the 8 bytes that the key took outside its object.
func TestTrackedCollections(t *testing.T) {
	m := NewEstimator(Info{Product: Redis, Server: "8.8.0"}, false).Reported().model
	for n, want := range map[uint64]uint64{129: 7675, 256: 13136, 1000: 51272, 2000: 102464} {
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

// TestSmallKeys compares the results with the replies of Valkey 9.1 and Redis 8.8
// to MEMORY USAGE, for a string of 22 bytes and a hash in a listpack of 34 bytes.
func TestSmallKeys(t *testing.T) {
	valkey, redis := Info{Product: Valkey, Server: "9.1.0"}, Info{Product: Redis, Server: "8.8.0"}
	for _, test := range []struct {
		info       *Info
		key        int
		text, hash uint64
	}{
		{&valkey, 1, 40, 64},
		{&valkey, 30, 80, 96},
		{&valkey, 90, 136, 152},
		{&valkey, 200, 280, 296},
		{&redis, 10, 56, 66},
		{&redis, 30, 80, 90},
		{&redis, 130, 184, 194},
		{&redis, 200, 280, 290},
	} {
		m := NewEstimator(*test.info, false).Reported().model
		text := m.string(m.stringEncoding(EncodingRaw, test.key, false, 22), test.key, false, 22)
		hash := m.key(test.key, false) + m.packed(EncodingListpack, 34)
		if text != test.text || hash != test.hash {
			t.Errorf("%s, key of %d bytes: %d and %d bytes, want %d and %d", test.info.Server, test.key, text, hash, test.text, test.hash)
		}
	}
}

// TestUsedMemory compares the results with the growth of used_memory for each key of 11
// bytes, when 10 MB of such keys were written, one element a command.
func TestUsedMemory(t *testing.T) {
	servers := [...]Info{{Server: "7.0.15"}, {Server: "8.8.0"}, {Product: Valkey, Server: "9.1.0"}}
	for _, test := range []struct {
		kind Kind
		run  Run
		want [len(servers)]float64
	}{
		{String, Run{1, 33000}, [...]float64{41032, 41009, 41010}},
		{List, Run{50, 20}, [...]float64{1450, 1327, 1330}},
		{Hash, Run{600, 20}, [...]float64{51531, 29978, 28302}},
		{Hash, Run{1000, 7}, [...]float64{64333, 37326, 49070}},
		{Hash, Run{5000, 40}, [...]float64{538446, 404926, 354184}},
		{Set, Run{600, 20}, [...]float64{50826, 30298, 23549}},
		{Set, Run{1000, 7}, [...]float64{56332, 30010, 41922}},
		{SortedSet, Run{600, 20}, [...]float64{83521, 54536, 47392}},
		{SortedSet, Run{1000, 7}, [...]float64{110355, 68223, 71133}},
		{Stream, Run{5, 12}, [...]float64{4334, 4388, 4303}},
	} {
		for i, server := range servers {
			got := NewEstimator(server, false).Built(11, false, &Built{Kind: test.kind, Runs: []Run{test.run}, FieldBytes: 4})
			if math.Abs(float64(got)/test.want[i]-1) > 0.05 {
				t.Errorf("%s, %s of %v: %d bytes, want %.0f", server.Server, test.kind, test.run, got, test.want[i])
			}
		}
	}
}

// TestAllocatedStreams compares the results with the growth of used_memory: for a stream
// of five entries without its key, and for a pending entry if 200 ids share a millisecond,
// and if each has its own.
func TestAllocatedStreams(t *testing.T) {
	for _, test := range []struct {
		info                 Info
		small, dense, sparse float64
	}{
		{Info{Product: Redis, Server: "7.0.15"}, 4270, 85, 148},
		{Info{Product: Redis, Server: "8.8.0"}, 4340, 215, 286},
		{Info{Product: Valkey, Server: "9.1.0"}, 4270, 77, 124},
	} {
		s := Skimmer{As: &test.info}
		s.setModel()
		tree := func(ids, perMilli uint64) *radixTree {
			var tree radixTree
			for i := range ids {
				id := StreamID{1_700_000_000_000 + i/perMilli, i % perMilli}.bytes()
				tree.add(id[:])
			}
			return &tree
		}
		pending := func(perMilli uint64) float64 {
			const n = 10_000
			return float64(s.model.group(tree(n, perMilli))+s.model.references(tree(n, perMilli))+s.model.consumer(1, tree(n, perMilli))) / n
		}
		small := float64(s.model.stream(tree(1, 1), 0, 80))
		for want, got := range map[float64]float64{test.small: small, test.dense: pending(200), test.sparse: pending(1)} {
			if math.Abs(got/want-1) > 0.03 {
				t.Errorf("%s: %.0f bytes, want %.0f", test.info.Server, got, want)
			}
		}
	}
}

// The figures are the replies of these servers to MEMORY USAGE.
func TestVersionsAtWhichTheModelChanges(t *testing.T) {
	for version, want := range map[string]uint64{"9.0.3": 32, "9.1.0": 24} {
		if got := NewEstimator(Info{Product: Valkey, Server: version}, false).String(3, 5, false); got != want {
			t.Errorf("a string on Valkey %s: %d bytes, want %d", version, got, want)
		}
	}
	m := NewEstimator(Info{Server: "8.6.2"}, false).Reported().model
	if got := m.stream(&radixTree{ids: 1}, 0, 52); got != 308 {
		t.Errorf("a stream on Redis 8.6: %d bytes, want 308", got)
	}
}
