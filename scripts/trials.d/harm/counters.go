package harm

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/resp"
)

const (
	counterPrefix = "counter:"
	counterCount  = 300
)

// counters are keys to which one writer writes increasing numbers during the
// round, so that a reader can detect a lost write.
type counters struct {
	writing             sync.Mutex // locked while the writer waits for an answer
	tried, acknowledged [counterCount]atomic.Int64
	overwritten         [counterCount]atomic.Bool // the writer has replaced a value that it never wrote
}

func counterName(i int) string { return counterPrefix + strconv.Itoa(i) }

// count increments the counters in turn until ctx ends.
func (c *counters) count(ctx context.Context, addrs []string) {
	const pause = time.Millisecond // leaves CPU time for the cluster
	client := resp.NewCluster(addrs)
	defer client.Close()
	for i := 0; await.Pause(ctx, pause) == nil; i = (i + 1) % counterCount {
		c.writing.Lock()
		version := c.tried[i].Add(1)
		reply, err := client.Ask(ctx, counterName(i), "SET", counterName(i), strconv.FormatInt(version, 10), "GET")
		if cmp.Or(err, reply.Err()) == nil { // a write may fail while a node is down
			c.acknowledged[i].Store(version)
			if _, err := strconv.ParseInt(cmp.Or(reply.Text, "0"), 10, 64); err != nil {
				c.overwritten[i].Store(true)
			}
		}
		c.writing.Unlock()
	}
}

// versions holds the least value that each counter must have.
type versions [counterCount]int64

// now returns the values that the cluster has acknowledged.
func (c *counters) now() (least versions) {
	for i := range least {
		least[i] = c.acknowledged[i].Load()
	}
	return least
}

// check returns an error that names counters which are older than least, or
// have or had a value that was never written.
func (c *counters) check(ctx context.Context, s *side, least versions) error {
	client := resp.NewCluster(s.Addrs)
	defer client.Close()
	var wrong []string
	for i := range counterCount {
		reply, err := client.Ask(ctx, counterName(i), "GET", counterName(i))
		if err != nil {
			return fmt.Errorf("read %s: %w", counterName(i), err)
		}
		found, _ := strconv.ParseInt(reply.Text, 10, 64) // a missing key is version 0
		if most := c.tried[i].Load(); found < least[i] || found > most {
			wrong = append(wrong, fmt.Sprintf("%s: %q, want %d to %d", counterName(i), reply.Text, least[i], most))
		} else if c.overwritten[i].Load() {
			wrong = append(wrong, counterName(i)+" was overwritten during the round")
		}
	}
	return complaint(s, "have lost acknowledged writes", wrong)
}
