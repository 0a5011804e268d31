// Command failover kills a primary under load. It compares the failover
// timeline that loadgen reports with the timestamps in the servers' logs.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"slotbench/scripts/trial"
)

const failoverUsage = `Starts servers on free ports of this machine, runs loadgen on them as an attached
target, kills a primary, restarts it, and prints the times that loadgen reports beside
those in the servers' logs.

  scripts/failover                                 3 primaries and 3 replicas
  scripts/failover -server valkey-server           the same with Valkey
  scripts/failover -sentinel                       1 primary, 2 replicas, 3 Sentinels

It fails if a time differs from that in the logs by more than -tolerance.

  scripts/failover -kills 10 -node-timeout 3s      compared with the reference server

With -kills, it kills primaries of both products in turn, each in a new cluster, and
prints the median, the shortest and the longest time of each stage.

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
	loadgen     string
	driver      string
	keep        bool
	kills       int // kills per product, for the medians; 0 runs a single failover and checks it against the logs
}

func main() {
	var o failoverOptions
	flag.StringVar(&o.server, "server", "redis-server", "binary of redis-server or valkey-server")
	flag.BoolVar(&o.sentinel, "sentinel", false, "use a primary that Sentinels monitor, instead of a cluster")
	flag.DurationVar(&o.nodeTimeout, "node-timeout", 2*time.Second, "cluster-node-timeout, or the Sentinels' down-after-milliseconds")
	flag.IntVar(&o.rate, "rate", 2000, "requests per second of the load")
	flag.DurationVar(&o.duration, "duration", 14*time.Second, "length of the measurement")
	flag.DurationVar(&o.killAt, "kill-at", 3*time.Second, "time of the kill, from the start of the measurement")
	flag.DurationVar(&o.restart, "restart-after", 7*time.Second, "time from the kill to the restart of the primary; 0 means no restart")
	flag.DurationVar(&o.tolerance, "tolerance", 100*time.Millisecond, "largest allowed difference between loadgen's times and those in the logs")
	flag.StringVar(&o.loadgen, "loadgen", "", "path of loadgen (default: built from this repository)")
	flag.StringVar(&o.driver, "driver", "wire", "driver of loadgen: wire or go-redis")
	flag.BoolVar(&o.keep, "keep", false, "keep the logs and the record, and print their path")
	flag.IntVar(&o.kills, "kills", 0, "compare the reference server with -server, with this number of kills of each")
	trial.Main("failover", failoverUsage, func(ctx context.Context) error { return failoverTry(ctx, o) })
}

// failoverTry starts the servers, kills the primary under load, and compares
// the times.
func failoverTry(ctx context.Context, o failoverOptions) error {
	if o.killAt <= 0 || o.killAt >= o.duration || o.rate < 1 {
		return trial.ErrUsage
	}
	dir, err := os.MkdirTemp("", "slotbench-failover-")
	if err != nil {
		return err
	}
	if o.keep {
		fmt.Println("logs and record:", dir)
	} else {
		defer os.RemoveAll(dir)
	}
	if o.loadgen == "" {
		o.loadgen = filepath.Join(dir, "loadgen")
		if err := trial.Build(ctx, dir, "slotbench/cmd/loadgen"); err != nil {
			return err
		}
	}
	if o.kills > 0 {
		return failoverMedians(ctx, o, dir)
	}
	s := &failoverServers{log: filepath.Join(dir, "servers.log")}
	defer s.close()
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
	return failoverCompare(os.Stdout, rec, s.victim, killed, logged, o.tolerance)
}
