package events

import (
	"context"
	"maps"
	"slices"
	"time"

	"slotbench/internal/app/engine/events/account"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
)

func takeReading(ctx context.Context, target targetstate.Target) account.Reading {
	r, _ := takeWholeReading(ctx, target)
	return r
}

// takeWholeReading also reports whether all nodes have answered.
func takeWholeReading(ctx context.Context, target targetstate.Target) (r account.Reading, complete bool) {
	asked := time.Now()
	nodes, complete := readStats(ctx, target)
	return account.Reading{Nodes: nodes, Asked: asked, Answered: time.Now()}, complete
}

// readStats returns the statistics of the nodes that answer, and whether all do.
func readStats(ctx context.Context, target targetstate.Target) (stats []serverinfo.Stats, complete bool) {
	ctx, cancel := context.WithTimeout(ctx, targetstate.StatsTimeout)
	defer cancel()
	stats, err := target.Cluster.Stats(ctx)
	return stats, err == nil
}

// serverCPU returns the total CPU time that all nodes have used. The second
// result is false if a node does not report its CPU time.
func serverCPU(stats []serverinfo.Stats, complete bool) (total time.Duration, known bool) {
	for _, node := range stats {
		if node.CPU < 0 {
			return 0, false
		}
		total += node.CPU
	}
	return total, complete && len(stats) > 0
}

// timeInMigrate returns how long the nodes of some moves have spent in MIGRATE, by their own count.
func (r *Runner) timeInMigrate(ctx context.Context, strategy targets.Strategy, moves []targets.Move) (total time.Duration, known bool) {
	if strategy != targets.KeyByKey {
		return 0, false
	}
	ctx, cancel := context.WithTimeout(ctx, targetstate.StatsTimeout)
	defer cancel()
	involved := map[int]bool{}
	for _, m := range moves {
		involved[m.From] = true
		involved[m.To] = true
	}
	each, err := fanout.Map(ctx, slices.Collect(maps.Keys(involved)), fanout.NoTimeout, func(ctx context.Context, _, node int) (int64, error) {
		text, err := r.target.Cluster.Command(ctx, node, "INFO", "commandstats")
		return max(0, serverinfo.Parse(text).Subfields("cmdstat_migrate").Int("usec")), err
	})
	if err != nil {
		return 0, false
	}
	return time.Duration(lists.Sum(each)) * time.Microsecond, true
}
