// Package lostwrites decides whether slots may move on servers that can lose acknowledged
// writes in a migration, as Dragonfly can. It only reads.
//
// Neither a setting nor the order of our commands rules such a loss out, and no server tells
// who will write during the move. So the keys decide: slots move without the user's consent
// only if every key of the cluster is slotbench's own, which is a lock or a key under a prefix
// that a run has chosen. A node that cannot list its keys may hold those of an application.
//
// Runs and analyze balance ask [Check]. The script of a plan runs without our programs, and
// so repeats the rule (internal/keys/rebalance/script/dragonfly.sh). A rollback never asks,
// since it ends what was allowed to begin.
package lostwrites

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
)

// Flag is the user's consent to a migration that can lose the writes of other clients.
const Flag = "--allow-lost-writes"

// Remedy tells a user what to do about an error of Check.
const Remedy = "add " + Flag + " if nobody writes while the slots move, or if such writes may be lost"

// Check returns the reason why the slots of a Dragonfly cluster must not move without Flag, or
// nil if they may. It scans each primary up to its first key that is not slotbench's.
func Check(ctx context.Context, access targets.Access, owners *slot.Topology, pace walk.Options) error {
	pace.Nodes = len(owners.Nodes)
	err := fanout.Each(ctx, owners.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) error {
		if owners.Slots(i) == 0 { // clients cannot write to it
			return nil
		}
		walker := walk.New(redisclient.New(nodes.ClientOptions(access, node)), pace)
		defer walker.Close()
		return checkNode(ctx, walker, node.Addr())
	})
	if err != nil {
		return fmt.Errorf("a migration on Dragonfly can lose acknowledged writes, and %w", fanout.First(err))
	}
	return nil
}

// errFound ends the scan of a node.
var errFound = errors.New("a key of somebody else's was found")

// checkNode returns an error unless all keys of a node are known to be slotbench's.
func checkNode(ctx context.Context, walker *walk.Walker, addr string) error {
	if keys, err := walker.Do(ctx, "DBSIZE").Int64(); err == nil && keys == 0 { // the user may lack the right to SCAN
		return nil
	}
	var foreign string
	err := walker.Scan(ctx, walk.Query{}, func(keys []string) error {
		i := slices.IndexFunc(keys, isForeign)
		if i < 0 {
			return nil
		}
		foreign = keys[i]
		return errFound
	})
	switch {
	case errors.Is(err, errFound):
		return fmt.Errorf("node %s holds keys that are not slotbench's, such as %.60q", addr, foreign)
	case err != nil:
		return fmt.Errorf("node %s may hold keys that are not slotbench's (%w)", addr, err)
	}
	return nil
}

// isForeign reports whether the name of a key leaves open who has written it.
func isForeign(key string) bool {
	return admin.RunStem([]byte(key)) == "" && !admin.IsLock([]byte(key))
}
