package gossip

import (
	"fmt"
	"testing"
)

// BenchmarkSecond measures one simulated second of an idle cluster. All its
// nodes run in this process.
func BenchmarkSecond(b *testing.B) {
	for _, nodes := range []int{10, 100, 300} {
		b.Run(fmt.Sprintf("nodes=%d", nodes), func(b *testing.B) {
			w := newWorld(b, nodes)
			for i, s := range w.nodes {
				s.must(s.SetConfigEpoch(s.local(), uint64(i+1)))
				settings := DefaultSettings()
				s.Configure(s.local(), settings)
				s.take(i*16384/nodes, (i+1)*16384/nodes-1)
			}
			for _, s := range w.nodes[1:] {
				s.meet(w.nodes[0])
			}
			w.until("all nodes know each other", w.acquainted)
			w.run(30_000)
			sent := int64(0)
			count := func() {
				sent = -sent
				for _, s := range w.nodes {
					for _, n := range s.Stats().Sent {
						sent += n
					}
				}
			}
			count()
			b.ReportAllocs()
			for b.Loop() {
				w.run(1000)
			}
			count()
			b.ReportMetric(float64(sent)/float64(b.N), "messages/op")
		})
	}
}
