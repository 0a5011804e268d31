package targetstate

import (
	"context"
	"net"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/background"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
	"slotbench/targets"
)

// Standby returns the statistics of the replicas, which may answer reads or
// become primaries during the run. It skips servers that do not answer.
func (s Target) Standby(ctx context.Context) []serverinfo.Stats {
	cluster, ok := s.Cluster.(targets.StandbyReporter)
	replicated := slices.ContainsFunc(s.Before, func(n serverinfo.Stats) bool { return n.Copies > 0 })
	if !ok || !s.About.Can.Failover && !replicated {
		return nil
	}
	stats, _ := cluster.Standby(ctx)
	return stats
}

// replicationEvery is the interval for polling the replicas' offsets.
const replicationEvery = 500 * time.Millisecond

// WatchReplication periodically measures how far replicas lag behind their
// primaries. The returned function stops measuring and returns the results, or
// nil if there are no replicas.
func (s Target) WatchReplication(ctx context.Context, before []serverinfo.Stats) (stop func() *results.Replication) {
	replicas, ok := s.Cluster.(targets.StandbyReporter)
	if !ok || !slices.ContainsFunc(before, func(n serverinfo.Stats) bool { return n.Copies > 0 }) {
		return func() *results.Replication { return nil }
	}
	begun := time.Now()
	r := &results.Replication{EverySeconds: replicationEvery.Seconds()}
	stopWatching := background.Go(ctx, func(ctx context.Context) {
		for ctx.Err() == nil {
			// Ask the replicas first. The primaries continue to
			// write until they are asked too, so the measured lag
			// may be too large, but not too small.
			copies, _ := replicas.Standby(ctx)
			primaries := s.poll(ctx)
			if point, known := replicationPoint(before, primaries, copies); known && ctx.Err() == nil {
				point.AtSeconds = time.Since(begun).Seconds()
				r.Add(point)
			}
			_ = await.Pause(ctx, time.Duration(r.EverySeconds*float64(time.Second)))
		}
	})
	return func() *results.Replication {
		stopWatching()
		r.Close()
		return r
	}
}

// replicationPoint compares the offsets of replicas and their primaries. The
// second result is false if no replica can be compared.
func replicationPoint(before, primaries, copies []serverinfo.Stats) (point results.ReplicationPoint, known bool) {
	for i, now := range primaries {
		if i < len(before) && before[i].FullSyncs >= 0 && now.FullSyncs > before[i].FullSyncs {
			point.FullSyncs += now.FullSyncs - before[i].FullSyncs
		}
	}
	for _, replica := range copies {
		primary := slices.IndexFunc(primaries, func(n serverinfo.Stats) bool { return sameServer(n.Addr, replica.PrimaryAddr) })
		if primary < 0 || !replica.Replica || replica.StreamOffset < 0 || primaries[primary].StreamOffset < 0 {
			continue
		}
		known = true
		point.Replicas++
		point.BehindBytes = max(point.BehindBytes, primaries[primary].StreamOffset-replica.StreamOffset)
	}
	return point, known
}

// sameServer reports whether two addresses belong to the same server. It treats
// all loopback addresses as equal.
func sameServer(a, b string) bool {
	hostA, portA, errA := net.SplitHostPort(a)
	hostB, portB, errB := net.SplitHostPort(b)
	if errA != nil || errB != nil || portA != portB {
		return false
	}
	loopback := func(host string) bool {
		return host == "localhost" || net.ParseIP(host).IsLoopback()
	}
	return hostA == hostB || loopback(hostA) && loopback(hostB)
}
