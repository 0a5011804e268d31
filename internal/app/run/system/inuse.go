package system

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// busyServer is the request rate (per second, from other clients) at which a
// server counts as in use. Monitoring and loadgen's own polling stay below it.
const busyServer = 100

// BusyWarning returns a warning if other clients send requests to the target, or "".
func (o *Options) BusyWarning(ctx context.Context) (warning string, err error) {
	err = o.With(ctx, func(cluster targets.Cluster) error {
		perSec, err := othersLoad(ctx, cluster)
		if perSec >= busyServer {
			warning = fmt.Sprintf("%s gets about %s from other clients, which will notice the load.", o.Redacted(), human.Ops(float64(perSec)))
		}
		return err
	})
	return warning, err
}

// othersLoad returns the commands a second that other clients send to a cluster. It
// may return 0 for a rate below busyServer.
func othersLoad(ctx context.Context, cluster targets.Cluster) (perSec int64, err error) {
	stats, err := cluster.Stats(ctx)
	if err != nil || !seemsBusy(ctx, cluster, stats) {
		return 0, err
	}
	// The servers' own rate is the mean of the last seconds, which may be those
	// of a run that has ended. Only their counters show what goes on now.
	if stats, err = cluster.Stats(ctx); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := await.Pause(ctx, useSample); err != nil {
		return 0, err
	}
	later, err := cluster.Stats(ctx)
	if err == nil {
		perSec = othersPerSec(stats, later, time.Since(began))
	}
	return perSec, err
}

// seemsBusy reports whether the primaries' own rates add up to busyServer, or one
// of them is unknown.
func seemsBusy(ctx context.Context, cluster targets.Cluster, stats []serverinfo.Stats) bool {
	perSec, err := fanout.Map(ctx, stats, fanout.NoTimeout, func(ctx context.Context, i int, node serverinfo.Stats) (int64, error) {
		if node.Replica || node.Commands < 0 { // without the counter, there is nothing more to learn
			return 0, nil
		}
		info, _ := cluster.Command(ctx, i, "INFO", "stats")
		return serverinfo.Parse(info).Number("instantaneous_ops_per_sec").Get()
	})
	return err != nil || lists.Sum(perSec) >= busyServer
}

// useSample is the time for which othersLoad counts the commands of a target that
// seems busy.
const useSample = 400 * time.Millisecond

// othersPerSec returns the rate of commands on the primaries between two
// readings of their statistics, without those that othersLoad sent.
func othersPerSec(before, after []serverinfo.Stats, elapsed time.Duration) int64 {
	const own = 1 // the first INFO
	commands := int64(0)
	for i, node := range before[:min(len(before), len(after))] {
		if !node.Replica && node.Commands >= 0 {
			commands += max(0, after[i].Commands-node.Commands-own)
		}
	}
	return int64(float64(commands) / elapsed.Seconds())
}
