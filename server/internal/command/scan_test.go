package command_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestListingASlotThatEmpties lists a slot repeatedly. After each listing,
// it deletes the first keys, as a migration does, and creates some of them
// again. The listings must not miss an existing key.
func TestListingASlotThatEmpties(t *testing.T) {
	c, _ := startNodeA(t)
	seed := rand.Uint64()
	random := rand.New(rand.NewPCG(seed, 1))
	at := strconv.Itoa(int(slot.Of([]byte("{2}"))))
	list := func(count int) (keys []string) {
		for _, key := range c.Value("CLUSTER", "GETKEYSINSLOT", at, strconv.Itoa(count)).Elems {
			keys = append(keys, key.Text)
		}
		return keys
	}
	there := make(map[string]bool)
	set := func(n int) {
		key := fmt.Sprintf("{2}%d", n)
		c.Text("SET", key, "v")
		there[key] = true
	}
	for n := range 2000 {
		set(n)
	}
	for round := 0; len(there) > 0; round++ {
		count := 1 + random.IntN(200)
		keys := list(count)
		if again := list(count); fmt.Sprint(again) != fmt.Sprint(keys) {
			t.Fatalf("seed %d, round %d: two listings of the unchanged slot differ", seed, round)
		}
		if len(keys) != min(count, len(there)) {
			t.Fatalf("seed %d, round %d: %d keys of %d listed, want %d", seed, round, len(keys), len(there), min(count, len(there)))
		}
		for _, key := range keys {
			if !there[key] {
				t.Fatalf("seed %d, round %d: %s does not exist, or is listed twice", seed, round, key)
			}
			c.Text("DEL", key)
			delete(there, key)
		}
		if round < 10 {
			set(random.IntN(100_000))
		}
	}
	if keys := list(10); len(keys) != 0 {
		t.Errorf("seed %d: an empty slot lists %q", seed, keys)
	}
}
