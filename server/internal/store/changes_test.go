package store

import (
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestTotalsAgreeWithTheSlots(t *testing.T) {
	a := NewArena(slot.DefaultCount, 2)
	var writers sync.WaitGroup
	const writes = 3000
	for seed := range uint64(3) {
		writers.Go(func() {
			random := rand.New(rand.NewPCG(seed, 0))
			for range writes {
				key := []byte(strconv.Itoa(random.IntN(50)))
				s := a.Count().Of(key)
				a.Lock(s, 1).Set(key, Entry{Type: String, Value: key, ExpireAtMillis: 1000 * random.Int64N(2)})
				a.Unlock(s)
				a.Changes()
			}
		})
	}
	writers.Wait()
	keys, expiring := a.KeyCounts()
	if want := Total(a); keys != want.Keys || expiring != want.Expiring || a.Changes() != 3*writes {
		t.Errorf("%d keys, %d expiring, %d changes; want %d, %d, %d", keys, expiring, a.Changes(), want.Keys, want.Expiring, 3*writes)
	}
}
