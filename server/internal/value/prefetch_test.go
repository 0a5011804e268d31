package value

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"slotbench/server/internal/store"
)

// TestPrefetchInEveryState makes each step on collections that grow and become
// empty again, since another event loop may change them between two steps.
func TestPrefetchInEveryState(t *testing.T) {
	const elements, lastStep = 1500, 2
	rnd := rand.New(rand.NewPCG(1, 2))
	hash, set, sorted, list := NewHash(), NewSet(), NewSortedSetFor(elements), NewList(-1)
	for i := range 2 * elements {
		name := strconv.AppendInt(nil, int64(i%elements), 10)
		if i < elements {
			text := make([]byte, rnd.IntN(1<<rnd.IntN(14)))
			hash.Set(name, text)
			set.Add(name)
			sorted.Put(name, rnd.Float64())
			list.PushTail(text)
		} else {
			hash.Delete(name)
			set.Remove(name)
			sorted.Remove(name)
			list.PopHead()
		}
		for _, p := range []store.Prefetcher{hash, set, sorted, list} {
			for _, element := range [][]byte{nil, {}, name} {
				for step := range lastStep + 2 {
					if p.Prefetch(step, element) && step >= lastStep {
						t.Fatalf("a %T wants more after step %d", p, step)
					}
				}
			}
		}
	}
}
