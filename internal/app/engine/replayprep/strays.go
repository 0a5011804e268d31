package replayprep

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
	"slotbench/workloads/replay"
)

var keysUnexplained = notice.DefineProminent("replay_keys_unexplained")

// RemoveStrays looks for keys that scripts have named otherwise than in the recording, on a target
// that was empty, and on which the replay may use any name. It deletes those with a pattern that the
// scripts write. Any other key stays, with a notice, since another client may have written it.
// With keyNames, the notice has its whole name.
func RemoveStrays(ctx context.Context, access targets.Access, t *slot.Topology, o *replay.Options, keyNames bool) (notice.List, error) {
	databases := []int{access.DB}
	if o.Databases {
		databases = o.Survey.Databases
	}
	others := make([]string, len(t.Nodes))
	err := fanout.Each(ctx, t.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) error {
		if t.Slots(i) == 0 {
			return nil
		}
		options := nodes.ClientOptions(access, node)
		for _, options.DB = range databases {
			other, err := removeStraysIn(ctx, options, o.Survey.ScriptsWrite)
			if err != nil {
				return fmt.Errorf("node %s: %w", node.Addr(), err)
			}
			others[i] = cmp.Or(others[i], other)
		}
		return nil
	})
	var notices notice.List
	if other := slices.Max(others); other != "" {
		notices.Addf(keysUnexplained, "the system was empty, and now holds keys such as %s; "+
			"they stay, because the recording does not show whether its scripts or another client wrote them", discreet.Key(other, keyNames))
	}
	return notices, err
}

// removeStraysIn cleans one database, and returns one of the keys that stay.
func removeStraysIn(ctx context.Context, options redisclient.Options, isStray func(key []byte) bool) (other string, err error) {
	client := walk.New(redisclient.New(options), walk.Options{})
	defer client.Close()
	err = client.Scan(ctx, walk.Query{}, func(keys []string) error {
		var batch redisclient.Batch
		for _, key := range keys {
			switch {
			case admin.IsLock([]byte(key)) || admin.RunPrefix([]byte(key)) != "":
			case isStray([]byte(key)):
				batch.Add("DEL", key)
			default:
				other = key
			}
		}
		return cmp.Or(client.Send(ctx, batch), batch.Err())
	})
	return other, err
}
