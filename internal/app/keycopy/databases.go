package keycopy

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/targets/nodes"
)

// countOtherDatabases returns how many keys some servers have outside database 0.
func countOtherDatabases(ctx context.Context, source running) (int64, error) {
	topology, err := source.nodes.Topology(ctx)
	if err != nil {
		return 0, err
	}
	counts, err := nodes.AskServing(topology, func(i int) (total int64, _ error) {
		held := source.nodes.Keyspace(ctx, i)
		others, err := held.Others().Get()
		if err != nil {
			return 0, err
		}
		for _, db := range others {
			keys, err := held.Keys(db).Get()
			if err != nil {
				return 0, err
			}
			total += keys
		}
		return total, nil
	})
	return lists.Sum(counts), err
}

// checkDatabases returns an error if the copy would leave other databases of some servers behind, and the user has not accepted that.
func (c *copying) checkDatabases(ctx context.Context, source running) error {
	if slices.Contains(c.Without, Databases) {
		return nil
	}
	keys, err := countOtherDatabases(ctx, source)
	switch {
	case err == nil:
		return c.refuseOtherDatabases(keys)
	case isTemporary(err):
		return fmt.Errorf("source: %w", err)
	}
	return fmt.Errorf("the source does not say whether it has keys outside database 0, which are not copied: %w. %s", err, c.adviseWithoutDatabases())
}

// refuseOtherDatabases is like checkDatabases, given the number of keys outside database 0.
func (c *copying) refuseOtherDatabases(keys int64) error {
	if keys == 0 || slices.Contains(c.Without, Databases) {
		return nil
	}
	return fmt.Errorf("the source has %s outside database 0, and only database 0 is copied. "+
		"If the target needs them, move them to database 0 first, as with SWAPDB on a server that has loaded a backup. %s",
		human.Counted(keys, "key"), c.adviseWithoutDatabases())
}

func (c *copying) adviseWithoutDatabases() string {
	return c.CommandLine.to("leave the other databases behind", "--without", Databases)
}
