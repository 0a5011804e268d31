package admin

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// recall passes on to a cluster, if it has a use for them, the servers from
// before the moves, and the time at which these began.
func recall(cluster any, servers []ServerBefore, since string) {
	recaller, can := cluster.(targets.Recaller)
	if !can {
		return
	}
	began, _ := time.Parse(time.RFC3339, since) // zero for the files of older versions
	recaller.Recall(lists.Map(servers, func(s ServerBefore) targets.Member {
		node := slot.NodeAt(s.Addr) // without an address, the server counts as silent
		node.ID = s.ID
		return targets.Member{Node: node, Of: s.Of}
	}), began)
}

// leftovers returns the slots that belong to one node of their move, and have keys
// on the other one. A move that is interrupted leaves them, and after a failover
// nothing else shows it. The error says why some keys could not be counted.
func leftovers(ctx context.Context, cluster targets.Cluster, c *RunChanges, members []targets.Member) (map[slot.Slot]bool, error) {
	if len(c.Slots) == 0 {
		return nil, nil
	}
	t, err := cluster.Topology(ctx)
	if err != nil {
		return nil, err
	}
	v := newClusterView(c.Servers, members)
	foreign := map[string][]slot.Slot{} // by the id of a node that does not own them
	for s, change := range c.SlotChanges() {
		other := v.serving(change.At)
		if slices.Contains(v.owners[s], other) && !change.Stay {
			other = v.serving(change.Home)
		}
		if other != "" && len(v.owners[s]) > 0 && !slices.Contains(v.owners[s], other) {
			foreign[other] = append(foreign[other], s)
		}
	}
	found := map[slot.Slot]bool{}
	var errs []error
	for _, id := range slices.Sorted(maps.Keys(foreign)) {
		i := indexOf(t, id)
		if i < 0 {
			errs = append(errs, errors.New(v.name(id)+" is not known as a primary yet"))
			continue
		}
		counts, err := countHeld(ctx, cluster, i, foreign[id])
		errs = append(errs, err)
		for j, keys := range counts {
			if keys > 0 {
				found[foreign[id][j]] = true
			}
		}
	}
	return found, errors.Join(errs...)
}

// countHeld returns the keys that a node holds in each of the slots, in all databases. With an
// error, it returns those that it could count.
func countHeld(ctx context.Context, cluster targets.Cluster, node int, slots []slot.Slot) ([]int64, error) {
	counts, err := cluster.CountKeys(ctx, node, slots)
	several, has := cluster.(targets.DatabaseCounter)
	if err != nil || !has {
		return counts, err
	}
	more, err := several.CountInOtherDatabases(ctx, node, slots)
	for i, keys := range more {
		counts[i] += keys
	}
	return counts, err
}

// CheckLeftovers returns an error if a destination already holds keys in a slot that is to move there.
// Call it before the moves are logged: a rollback takes such keys for those of an interrupted move,
// and would make them readable again.
func CheckLeftovers(ctx context.Context, cluster targets.Cluster, moves []targets.Move, strategy targets.Strategy) error {
	refuser, can := cluster.(nodes.LeftoverRefuser)
	if !can {
		return nil
	}
	byDestination := lists.GroupBy(moves, func(m targets.Move) int { return m.To })
	return fanout.First(fanout.Each(ctx, byDestination, fanout.NoTimeout, func(ctx context.Context, _ int, moves []targets.Move) error {
		counts, err := countHeld(ctx, cluster, moves[0].To, lists.Map(moves, func(m targets.Move) slot.Slot { return m.Slot }))
		if err != nil {
			return err
		}
		return refuser.RefuseLeftovers(ctx, moves, counts, strategy)
	}))
}
