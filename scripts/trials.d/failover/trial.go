// Package failover kills a primary under load. It compares the failover
// timeline that loadgen reports with the timestamps in the servers' logs.
package failover

import (
	"context"
	"flag"
	"path/filepath"
	"time"

	"slotbench/scripts/trials.d/trial"
)

const failoverUsage = `Starts servers on free ports of this machine, runs loadgen on them as an attached
target, kills a primary, restarts it, and prints the times that loadgen reports beside
those in the servers' logs.

  scripts/trials failover                                 3 primaries and 3 replicas
  scripts/trials failover -server valkey-server           the same with Valkey
  scripts/trials failover -sentinel                       1 primary, 2 replicas, 3 Sentinels

It fails if a time differs from that in the logs by more than -tolerance.

`

// failoverOptions holds the flags.
type failoverOptions struct {
	server      string
	sentinel    bool
	nodeTimeout time.Duration
	rate        int
	duration    time.Duration
	killAt      time.Duration // since the start of the measurement
	restart     time.Duration // after the kill; 0: never
	tolerance   time.Duration
	driver      string
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o failoverOptions
	flags.StringVar(&o.server, "server", "redis-server", "binary of redis-server or valkey-server")
	flags.BoolVar(&o.sentinel, "sentinel", false, "use a primary that Sentinels monitor, instead of a cluster")
	flags.DurationVar(&o.nodeTimeout, "node-timeout", 2*time.Second, "cluster-node-timeout, or the Sentinels' down-after-milliseconds")
	flags.IntVar(&o.rate, "rate", 2000, "requests per second of the load")
	flags.DurationVar(&o.duration, "duration", 14*time.Second, "length of the measurement")
	flags.DurationVar(&o.killAt, "kill-at", 3*time.Second, "time of the kill, from the start of the measurement")
	flags.DurationVar(&o.restart, "restart-after", 7*time.Second, "time from the kill to the restart of the primary; 0 means no restart")
	flags.DurationVar(&o.tolerance, "tolerance", 100*time.Millisecond, "largest allowed difference between loadgen's times and those in the logs")
	flags.StringVar(&o.driver, "driver", "wire", "driver of loadgen: wire or go-redis")
	return trial.New(failoverUsage, func(ctx context.Context) error { return failoverTry(ctx, o) })
}

// failoverTry starts the servers, kills the primary under load, and compares
// the times.
func failoverTry(ctx context.Context, o failoverOptions) error {
	if o.killAt <= 0 || o.killAt >= o.duration || o.rate < 1 {
		return trial.ErrUsage
	}
	dir := trial.Folder()
	s := &failoverServers{log: filepath.Join(dir, "servers.log"), close: func() {}}
	defer func() { s.close() }()
	start := s.launchCluster
	if o.sentinel {
		start = s.launchSentinels
	}
	if err := start(ctx, o); err != nil {
		return err
	}
	rec, killed, err := s.load(ctx, o, filepath.Join(dir, "run"))
	if err != nil {
		return err
	}
	logged, err := readLogs(dir, killed)
	if err != nil {
		return err
	}
	return failoverCompare(rec, s.victim, killed, logged, o.tolerance)
}
