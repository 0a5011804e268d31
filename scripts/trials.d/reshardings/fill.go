package reshardings

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

const (
	letterBytes = 1 << 20   // far more than the window of the servers' compression
	batchBytes  = 256 << 10 // arguments that are sent between two looks at used_memory
)

// filler writes a keyspace.
type filler struct {
	addrs   []string
	owners  []string // by slot
	nodes   connections
	random  *rand.Rand
	letters string // values are cut from it, which is cheaper than drawing each
	bigKeys []bigKey
}

// fill writes a keyspace to a cluster, and returns its big keys.
func fill(ctx context.Context, c *cluster, write func(context.Context, *filler, int64) error, bytes int64, seed uint64) ([]bigKey, error) {
	owners, err := c.owners()
	if err != nil {
		return nil, err
	}
	f := &filler{addrs: c.Addrs, owners: owners, nodes: connections{}, random: rand.New(rand.NewPCG(seed, 0))}
	defer f.nodes.close()
	f.letters = trial.RandomText(f.random, letterBytes)
	err = write(ctx, f, bytes)
	return f.bigKeys, err
}

// text returns n random letters.
func (f *filler) text(n int) string {
	from := f.random.IntN(len(f.letters) - n)
	return f.letters[from : from+n]
}

// grow sends the commands next(0), next(1) and so on, until the cluster's used_memory
// has grown by the given number of bytes.
func (f *filler) grow(ctx context.Context, bytes int64, next func(i int) []string) error {
	before, err := f.usedMemory()
	for i, used := 0, before; err == nil && used < before+bytes; used, err = f.usedMemory() {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		batches := map[string][][]string{}
		for size := 0; size < batchBytes; i++ {
			command := next(i)
			owner := f.owners[slot.Of([]byte(command[1]))]
			batches[owner] = append(batches[owner], command)
			size += lists.SumOf(command, func(arg string) int { return len(arg) })
		}
		for owner, batch := range batches {
			if _, err := f.nodes.send(owner, batch...); err != nil {
				return err
			}
		}
	}
	return err
}

// usedMemory returns the used_memory of all nodes.
func (f *filler) usedMemory() (sum int64, err error) {
	for _, addr := range f.addrs {
		replies, err := f.nodes.send(addr, []string{"INFO", "memory"})
		if err != nil {
			return 0, err
		}
		used, err := strconv.ParseInt(serverinfo.Parse(replies[0].Text)["used_memory"], 10, 64)
		if err != nil {
			return 0, fmt.Errorf("used_memory of %s: %w", addr, err)
		}
		sum += used
	}
	return sum, nil
}
