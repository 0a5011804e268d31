package failover

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/app/engine/progress"
	"slotbench/internal/base/await"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
	"slotbench/targets/redis"
)

const (
	masterName       = "failing"
	setUpLimit       = 60 * time.Second
	sentinelReplicas = 2 // replicas of the primary that the Sentinels monitor
	sentinels        = 3
)

// failoverServers holds the launched servers.
type failoverServers struct {
	log     string // the file to which all servers log; each line begins with the process id
	url     string // the target URL for loadgen
	victim  string // address of the primary to kill
	kill    func(context.Context) error
	restart func(context.Context) error
	close   func()
}

// launchCluster launches a cluster of three primaries with a replica each.
func (s *failoverServers) launchCluster(ctx context.Context, o failoverOptions) error {
	c, err := trial.Launch(ctx, trial.Installed(o.server), redis.LaunchOptions{Nodes: 3, Replicas: 1,
		Args: []string{"--cluster-node-timeout", fmt.Sprint(o.nodeTimeout.Milliseconds()), "--logfile", s.log}})
	if err != nil {
		return err
	}
	s.url = "redis://" + c.Addrs[1]
	s.victim = c.Addrs[0]
	s.close = c.End
	s.kill = func(ctx context.Context) error { return c.Signal(ctx, 0, targets.Kill) }
	s.restart = func(ctx context.Context) error { return c.Start(ctx, 0) }
	return nil
}

// launchSentinels launches a primary, its replicas, and Sentinels that monitor
// them.
func (s *failoverServers) launchSentinels(ctx context.Context, o failoverOptions) error {
	var all trial.Servers
	s.close = all.Close
	start := func(args ...string) (*trial.Instance, error) {
		return all.Start(ctx, append([]string{o.server}, args...), "--repl-diskless-sync-delay", "0", "--logfile", s.log)
	}
	primary, err := start()
	if err != nil {
		return err
	}
	at := fmt.Sprint(trial.Host, " ", primary.Node.Port)
	for range sentinelReplicas {
		if _, err := start("--replicaof", at); err != nil {
			return err
		}
	}
	text := fmt.Appendf(nil, "sentinel monitor %[1]s %[2]s 2\nsentinel down-after-milliseconds %[1]s %[3]d\nsentinel failover-timeout %[1]s 10000\n",
		masterName, at, o.nodeTimeout.Milliseconds())
	var addrs []string
	for i := range sentinels {
		conf := filepath.Join(filepath.Dir(s.log), fmt.Sprintf("sentinel-%d.conf", i))
		_ = os.WriteFile(conf, text, 0o600) // if this fails, the server reports the missing file
		sentinel, err := start(conf, "--sentinel")
		if err != nil {
			return err
		}
		addrs = append(addrs, sentinel.Addr)
	}
	s.url, s.victim = "redis+sentinel://"+strings.Join(addrs, ",")+"/"+masterName, primary.Addr
	s.kill = func(ctx context.Context) error { return primary.Signal(ctx, syscall.SIGKILL) }
	s.restart = primary.Restart
	return awaitWatched(ctx, s.url)
}

// awaitWatched waits until the Sentinels have discovered the replicas and each
// other.
func awaitWatched(ctx context.Context, url string) error {
	err := trial.Await(ctx, setUpLimit, func() error {
		c, err := redis.Attach(ctx, url, redis.AttachOptions{})
		if err != nil {
			return err
		}
		defer c.Close(ctx)
		about, err := c.Describe(ctx)
		if err == nil && !about.Can.Failover {
			err = errors.New("no replica has joined")
		}
		return err
	})
	if err != nil {
		return err
	}
	return await.Pause(ctx, sentinelsMeet)
}

// sentinelsMeet is how long, at most, Sentinels need to discover each other
// and the replicas. They announce themselves every two seconds, and query the
// primary every ten.
const sentinelsMeet = 12 * time.Second

// warmUp precedes the measurement.
const warmUp = time.Second

// load runs loadgen with the given output folder, and kills the primary during the
// measurement. It returns the record and the time of the kill.
func (s *failoverServers) load(ctx context.Context, o failoverOptions, out string) (rec *results.Record, killed time.Time, err error) {
	run, err := trial.Start(ctx, trial.Program("loadgen"), "run", "--target", s.url, "--workload", "mixed", "--keys", "20000",
		"--rate", strconv.Itoa(o.rate), "--duration", o.duration.String(), "--warmup", warmUp.String(),
		"--out", out, "--driver", o.driver, "--files", "--spin", "off")
	if err != nil {
		return nil, killed, err
	}
	defer run.Kill()
	if err := run.AwaitPrinted(ctx, setUpLimit, progress.Measuring); err != nil {
		return nil, killed, err
	}
	if run.EndsWithin(ctx, o.killAt) {
		return nil, killed, fmt.Errorf("loadgen ended before the kill: %v", run)
	}
	killed = time.Now()
	if err := s.kill(ctx); err != nil {
		return nil, killed, err
	}
	if o.restart > 0 {
		if run.EndsWithin(ctx, o.restart) {
			return nil, killed, fmt.Errorf("loadgen ended before the restart: %v", run)
		}
		if err := s.restart(ctx); err != nil {
			return nil, killed, fmt.Errorf("restart: %w", err)
		}
	}
	code := run.Code() // 1 if the verdict is ERRORS
	fmt.Print(run.Output())
	if rec, err = results.ReadRun(out); err != nil {
		err = fmt.Errorf("loadgen's exit code is %d: %w", code, err)
	}
	return rec, killed, err
}
