package persist

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

const benchKeys = 500_000

// benchNode returns a node filled with incompressible 100-byte strings.
func benchNode() *node {
	n := &node{Store: store.NewArena(slot.DefaultCount, 2)}
	random := rand.New(rand.NewPCG(1, 1))
	text := make([]byte, 100)
	for i := range benchKeys {
		for j := range text {
			text[j] = byte(random.Uint32())
		}
		key := fmt.Appendf(nil, "key:%012d", i)
		s := n.Count().Of(key)
		n.Lock(s, nowMillis).Set(key, store.Entry{Type: store.String, Value: text})
		n.Unlock(s)
	}
	return n
}

func BenchmarkSnapshot(b *testing.B) {
	s := benchNode().snapshotter()
	for _, f := range []rdb.Format{{Compression: true, Checksum: true}, {}} {
		b.Run(fmt.Sprintf("%+v", f), func(b *testing.B) {
			s.config.Format = func() rdb.Format { return f }
			b.ReportAllocs()
			for b.Loop() {
				if err := s.Write(b.Context(), io.Discard, SnapshotOptions{}); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/benchKeys, "ns/key")
		})
	}
}

func BenchmarkLoad(b *testing.B) {
	var file bytes.Buffer
	if err := benchNode().snapshotter().Write(b.Context(), &file, SnapshotOptions{}); err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		n := &node{Store: store.NewArena(slot.DefaultCount, 2)}
		if _, err := Load(b.Context(), bytes.NewReader(file.Bytes()), LoadOptions{Store: n, Limits: &limits, NowMillis: clock}); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/benchKeys, "ns/key")
}
