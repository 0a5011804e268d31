package balance

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"strings"

	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// balanceCluster is a cluster of three nodes, with the flags of the trial.
type balanceCluster struct {
	*trial.System
	balanceOptions
	analyze, log string // paths of the program and of its audit log
}

// fill writes the large values. It writes the given number of megabytes to a few
// slots of the first node, and spreads another quarter of that amount over all
// nodes. fill returns the value of each key.
func (c *balanceCluster) fill(megabytes int) (map[string]string, error) {
	const heavySlots, largest = 40, 200_000
	owners := slot.Even(slot.DefaultCount, make([]slot.Node, len(c.Addrs)))
	random := rand.New(rand.NewPCG(1, 2))
	text := make([]byte, 2*largest)
	for i := range text {
		text[i] = byte(' ' + random.IntN(95))
	}
	var tags []string
	for i := 0; len(tags) < heavySlots; i++ {
		if tag := fmt.Sprintf("{%d}", i); owners.Owner(slot.Of([]byte(tag))) == 0 {
			tags = append(tags, tag)
		}
	}
	values := map[string]string{}
	put := func(key string, size int) error {
		from := random.IntN(largest)
		values[key] = string(text[from : from+size])
		return cmp.Or(c.Ask("SET", key, values[key]).Err(), c.Err())
	}
	for i, left := 0, megabytes*1_000_000; left > 0; i++ {
		size := 1000 + random.IntN(largest-1000)
		if err := put(fmt.Sprintf("%s:%d", tags[i%len(tags)], i), size); err != nil {
			return nil, err
		}
		if i%2 == 0 {
			if err := put(fmt.Sprintf("any:%d", i), size/2); err != nil {
				return nil, err
			}
		}
		left -= size
	}
	return values, nil
}

// rebalanceByCount shows that redis-cli's own rebalancing, which counts slots,
// does not change this cluster.
func (c *balanceCluster) rebalanceByCount(ctx context.Context) error {
	if c.server == onDragonfly { // redis-cli cannot manage it
		return nil
	}
	line, err := trial.CLI("--cluster", "rebalance", c.Addrs[0])
	if err != nil {
		return err
	}
	r, err := trial.Run(ctx, line...)
	if err != nil {
		return err
	}
	const nothing = "No rebalancing needed"
	if !strings.Contains(string(r.Stdout), nothing) {
		return fmt.Errorf("%s --cluster rebalance should not change anything:\n%s", line[0], r.Stdout)
	}
	fmt.Printf("%s --cluster rebalance: %s\n", line[0], nothing)
	return nil
}
