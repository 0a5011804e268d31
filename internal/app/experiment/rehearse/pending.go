package rehearse

// A pending entry of a stream takes about as long to move as 300 bytes of values, although it has a third
// of that memory. A workload cannot describe pending entries. So the stream that stands for a big one is
// preloaded without them, and gets as many as the original has before the first slot moves.

import (
	"context"
	"fmt"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
	"slotbench/targets/nodes"
)

// pendingGroup is the consumer group of such a stream.
const pendingGroup = "rehearsal"

// pendingAtOnce keeps the script from blocking the load for more than a few milliseconds.
const pendingAtOnce = 500

// pendingScript adds entries, delivers them, and deletes them again. They stay pending, so a stream
// keeps its length, and can have more pending entries than entries, as a trimmed one does.
const pendingScript = `local ids = {}
for i = 1, tonumber(ARGV[2]) do
	ids[i] = redis.call('XADD', KEYS[1], '*', 'n', i)
end
redis.call('XREADGROUP', 'GROUP', ARGV[1], 'worker', 'STREAMS', KEYS[1], '>')
return redis.call('XDEL', KEYS[1], unpack(ids))`

// addPending gives the streams that stand for big keys their pending entries.
func addPending(ctx context.Context, n *nodes.Nodes, big []BigKey) error {
	for _, k := range big {
		if err := k.addPending(ctx, n); err != nil {
			return fmt.Errorf("building the pending entries of %s: %w", k.Key, err)
		}
	}
	return nil
}

// addPending does so for one key.
func (k *BigKey) addPending(ctx context.Context, n *nodes.Nodes) error {
	wanted := int(float64(k.Pending) * k.BuiltShare)
	if wanted == 0 {
		return nil
	}
	owners, err := n.Topology(ctx)
	if err != nil {
		return err
	}
	owner := redisclient.Over(func(ctx context.Context, args ...any) (any, error) {
		return n.Do(ctx, owners.Owner(k.Slot), args...)
	})
	name, err := streamIn(ctx, owner, k.Slot)
	if err != nil {
		return err
	}
	if err := owner.Do(ctx, "XGROUP", "CREATE", name, pendingGroup, "$").Err(); err != nil {
		return err
	}
	for left := wanted; left > 0; left -= pendingAtOnce {
		if err := owner.Do(ctx, "EVAL", pendingScript, 1, name, pendingGroup, min(left, pendingAtOnce)).Err(); err != nil {
			return err
		}
	}
	return nil
}

// streamIn returns the name of the stream in the slot of a big key, which has no other key.
// It scans the node, since Dragonfly cannot list the keys of a slot.
func streamIn(ctx context.Context, node redisclient.Client, at slot.Slot) (name string, err error) {
	err = walk.New(node, walk.Options{}).Scan(ctx, walk.Query{Type: rdb.Stream.String()}, func(keys []string) error {
		for _, key := range keys {
			if slot.Of([]byte(key)) == at {
				name = key
			}
		}
		return nil
	})
	if err == nil && name == "" {
		err = fmt.Errorf("slot %d of the local cluster has no stream", at)
	}
	return name, err
}
