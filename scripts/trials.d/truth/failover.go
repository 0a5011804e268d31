package truth

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/app/engine/progress"
	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
	"slotbench/targets/redis"
)

const (
	serverLog = "servers.log" // all servers of a failover write to it

	nodeTimeoutMillis = "2000"
	killAfter         = 2 * time.Second // of the measurement
	failoverLength    = 14 * time.Second
	failoverTolerance = 100 * time.Millisecond
	// sentinelsMeet is how long Sentinels need to find each other and the replicas. They
	// announce themselves every two seconds, and ask the primary every ten.
	sentinelsMeet = 12 * time.Second
)

// doomed is a system whose primary is to be killed.
type doomed struct {
	url, victim string
	kill        func() error
	close       func()
}

var doomedSystems = map[string]func(b bench, ctx context.Context, dir string) (doomed, error){
	"cluster": bench.startCluster, "sentinel": bench.startSentinels,
}

// checkFailovers kills a primary of each system in a list.
func (b bench) checkFailovers(ctx context.Context, list string) (failed error) {
	for name := range strings.SplitSeq(list, ",") {
		if doomedSystems[name] == nil {
			return fmt.Errorf("-failover %q: want cluster or sentinel: %w", name, trial.ErrUsage)
		}
		if err := b.checkFailover(ctx, name); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", name, err))
		}
	}
	return failed
}

// startCluster starts three primaries with a replica each.
func (b bench) startCluster(ctx context.Context, dir string) (doomed, error) {
	c, err := trial.Launch(ctx, b.server, redis.LaunchOptions{Nodes: 3, Replicas: 1,
		Args: []string{"--cluster-node-timeout", nodeTimeoutMillis, "--logfile", filepath.Join(dir, serverLog)}})
	if err != nil {
		return doomed{}, err
	}
	return doomed{"redis://" + c.Addrs[1], c.Addrs[0], func() error { return c.Signal(ctx, 0, targets.Kill) }, c.End}, nil
}

// startSentinels starts a primary with two replicas, and three Sentinels.
func (b bench) startSentinels(ctx context.Context, dir string) (_ doomed, err error) {
	var all trial.Servers
	defer func() {
		if err != nil {
			all.Close()
		}
	}()
	start := func(args ...string) error {
		_, err := all.Start(ctx, slices.Concat(b.server, args),
			"--repl-diskless-sync-delay", "0", "--logfile", filepath.Join(dir, serverLog))
		return err
	}
	if err := start(); err != nil {
		return doomed{}, err
	}
	primary := all[0]
	at := fmt.Sprint(trial.Host, " ", primary.Node.Port)
	err = errors.Join(start("--replicaof", at), start("--replicaof", at))
	servers := len(all)
	text := fmt.Appendf(nil, "sentinel monitor main %s 2\nsentinel down-after-milliseconds main %s\n", at, nodeTimeoutMillis)
	for i := range 3 {
		conf := filepath.Join(dir, fmt.Sprintf("sentinel-%d.conf", i))
		err = errors.Join(err, os.WriteFile(conf, text, 0o600), start(conf, "--sentinel"))
	}
	if err != nil {
		return doomed{}, err
	}
	url := "redis+sentinel://" + strings.Join(all.Addrs()[servers:], ",") + "/main"
	kill := func() error { return primary.Signal(ctx, syscall.SIGKILL) }
	return doomed{url, primary.Addr, kill, all.Close}, await.Pause(ctx, sentinelsMeet)
}

// checkFailover kills the primary during a run, and judges the record.
func (b bench) checkFailover(ctx context.Context, name string) error {
	dir, err := os.MkdirTemp(b.dir, name+"-")
	if err != nil {
		return err
	}
	s, err := doomedSystems[name](b, ctx, dir)
	if err != nil {
		return err
	}
	defer s.close()
	out := filepath.Join(dir, "run")
	run, err := trial.Start(ctx, b.loadgen, append(runArguments(s.url, time.Second, failoverLength),
		"--keys", "20000", "--rate", "1000", "--spin", "off", "--out", out)...)
	if err != nil {
		return err
	}
	defer run.Kill()
	if err := errors.Join(run.AwaitPrinted(ctx, time.Minute, progress.Measuring), await.Pause(ctx, killAfter)); err != nil {
		return err
	}
	killed := time.Now()
	if err := s.kill(); err != nil {
		return err
	}
	run.Code() // failed requests make it 1
	rec, err := results.ReadRun(out)
	logged, unread := readLogs(dir, killed)
	if err := errors.Join(err, unread); err != nil {
		return fmt.Errorf("%w\n%v", err, run)
	}
	event := lists.Find(rec.Events, func(e *results.Event) bool { return e.Target == s.victim && e.Outage != nil })
	if event == nil || event.Unavailable == nil {
		return fmt.Errorf("loadgen reports no outage of %s: %+v", s.victim, rec.Events)
	}
	return judgeFailover(event, rec.Measured, killed, logged)
}

// judgeFailover compares the times of an outage, which count from the start of the
// measurement, with those in the servers' logs.
func judgeFailover(event *results.Event, measured, killed time.Time, logged map[string]time.Time) error {
	// A promoted server accepts requests only once its cluster is up again.
	served := slices.MaxFunc([]time.Time{logged["promoted"], logged["serves"], logged["switched"]}, time.Time.Compare)
	table := trial.NewTable("seconds after the kill\tloadgen\tservers' log")
	defer table.Print()
	var misses error
	// Servers suspect a node at different times, and loadgen asks only a few, so that step is left out.
	for _, step := range []struct {
		name     string
		reported *float64
		logged   time.Time
	}{
		{"first failed request", event.FirstFailed, killed},
		{"agreed (FAIL, odown)", event.Outage.Agreed, logged["agreed"]},
		{"election", event.Outage.Election, logged["election"]},
		{"new primary", event.Outage.Promoted, logged["promoted"]},
		{"first success", event.Outage.Served, served},
	} {
		if step.logged.IsZero() {
			continue
		}
		if step.reported == nil {
			misses = errors.Join(misses, fmt.Errorf("%s: loadgen reports no time", step.name))
			continue
		}
		reported, truth := measured.Sub(killed).Seconds()+*step.reported, step.logged.Sub(killed).Seconds()
		table.Row("%s\t%.3f\t%.3f", step.name, reported, truth)
		if math.Abs(reported-truth) > failoverTolerance.Seconds() {
			misses = errors.Join(misses, fmt.Errorf("%s: off by %+.0f ms", step.name, 1e3*(reported-truth)))
		}
	}
	down := served.Sub(killed).Seconds()
	table.Row("unavailable\t%.3f\t%.3f", *event.Unavailable, down)
	return errors.Join(trial.Roughly("the time without service", *event.Unavailable, down), trial.Verdict(misses))
}
