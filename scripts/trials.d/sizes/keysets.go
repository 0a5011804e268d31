package sizes

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// keyset describes the keys of a shop: sessions without hash tags, which expire, and
// the orders of tenants, each tenant under a hash tag.
type keyset struct {
	name     string
	sessions int    // each takes about 430 bytes
	orders   []int  // by tenant; each takes about 500 bytes
	giant    string // the hash tag that no node holds
}

var keysets = []keyset{
	{name: "even", sessions: 95_000},
	// By their sum, these would fit on four nodes. But no two of the first five tenants
	// fit on one.
	{name: "skewed", sessions: 5_000, orders: []int{17_000, 15_500, 15_000, 14_500, 14_000, 3_000, 2_000}},
	{name: "giant tag", sessions: 30_000, orders: []int{32_000, 4_000}, giant: "tenant0"},
}

// commands yields the commands that write the keys, the same each time.
func (k keyset) commands(yield func([]string) bool) {
	random := rand.New(rand.NewPCG(46, 3))
	filler := strings.Repeat("v", 1000)
	for range k.sessions {
		if !yield([]string{"SET", fmt.Sprintf("session:%016x", random.Uint64()), filler[:20+random.IntN(460)], "EX", "86400"}) {
			return
		}
	}
	for tenant, orders := range k.orders {
		for order := range orders {
			command := []string{"HSET", fmt.Sprintf("order:{tenant%d}:%d", tenant, order)}
			for item := range 1 + random.IntN(13) {
				command = append(command, fmt.Sprint("item", item), filler[:40])
			}
			if !yield(command) {
				return
			}
		}
	}
}
