package results

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
)

// seen is a request sink that keeps the keys of its requests.
type seen struct{ keys []string }

func (s *seen) Record(_ int, r *request.Request) { s.keys = append(s.keys, string(r.Key())) }

// TestBatchEqualsSingleRequests records the same requests in batches and one by
// one. Both ways must produce the same result.
func TestBatchEqualsSingleRequests(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(3, 4))
	all := traffic(5_000)
	for _, closed := range []bool{false, true} {
		var sampled [2]seen
		options := RecorderOptions{Ops: []string{"GET", "SET"}, Nodes: 3, Closed: closed, Interval: time.Millisecond, Sampled: &sampled[0]}
		together := NewRecorder(options)
		options.Sampled = &sampled[1]
		apart := NewRecorder(options)
		done := int64(0)
		for rest := all; len(rest) > 0; {
			n := min(1+random.IntN(64), len(rest))
			b := request.Batch{Node: int16(random.IntN(3)), Due: done, Ready: done + 50, Written: done + 100, FirstByte: done + 900}
			done += random.Int64N(500_000)
			b.Done = max(b.FirstByte, done)
			for i := range rest[:n] {
				q := &rest[i]
				q.Write = q.Op == 1
				b.Add(q)
				b.Items[i].BytesIn = int32(random.IntN(200))
				b.Items[i].Status = request.Status(random.IntN(2))
				if random.IntN(50) == 0 {
					b.Items[i].Lookups = request.NewLookups(keyspec.Found{Hits: 5, Misses: random.IntN(3)})
				}
			}
			rest = rest[n:]
			together.RecordBatch(0, &b)
			for i := range b.Items {
				apart.Record(0, b.Request(i))
			}
			if random.IntN(10) == 0 { // sometimes record a single request between batches
				q := ended(done, 1, 2, 3, request.Failed)
				q.Slot = slot.Slot(random.IntN(100))
				together.Record(0, q)
				apart.Record(0, q)
			}
		}
		tally := request.Tally{End: done}
		a, b := together.Result(tally, 1), apart.Result(tally, 1)
		if a.Totals.Requests < 5_000 || len(sampled[0].keys) < 100 {
			t.Fatalf("totals %+v, %d sampled; want at least 5000 requests and 100 samples", a.Totals, len(sampled[0].keys))
		}
		if !reflect.DeepEqual(a, b) {
			t.Errorf("closed %v: results differ: in batches %+v\none by one %+v", closed, a.Totals, b.Totals)
		}
		if !slices.Equal(sampled[0].keys, sampled[1].keys) {
			t.Errorf("closed %v: different requests were sampled", closed)
		}
	}
}
