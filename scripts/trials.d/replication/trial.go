// Package replication tests replication under a mixed load. One of the servers
// is the reference server, and the other a real server. The trial cuts the
// connection between the servers again and again, and compares their data.
package replication

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

const replicationUsage = `Makes a real server replicate the reference server under a mixed load of all types,
with transactions, scripts and keys that expire. The trial cuts their connection again
and again, and compares their data after each cut.

  scripts/trials replication                         10 minutes, 20 cuts
  scripts/trials replication -for 1m -cuts 5 -seed 7
  SLOTBENCH_LOOPS=8 scripts/trials replication       with 8 active event loops, and a writer on each
  scripts/trials replication -replica valkey-server
  scripts/trials replication -primary redis-server   the reference server is the replica
  scripts/trials replication -primary 'chroot /newer /usr/bin/valkey-server'

It fails if the data differ, or if a cut leads to a full synchronisation although the
backlog contains the missed commands.

`

// The load, and the time limits.
const (
	replicationKeys       = 2000 // keys of each type
	backlog               = "256mb"
	replicationEqualLimit = time.Minute // for the replica to receive all changes
)

// replicationWriters is the number of clients that write: at least one for each
// event loop.
var replicationWriters = max(4, peer.Loops())

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	length := flags.Duration("for", 10*time.Minute, "length of the trial")
	cuts := flags.Int("cuts", 20, "number of times to cut the connection")
	seed := flags.Uint64("seed", 1, "seed for the commands")
	replica := flags.String("replica", "", "command line of the server that replicates the reference server (default: redis-server)")
	primary := flags.String("primary", "", "command line of a server that the reference server replicates, instead of -replica")
	return trial.New(replicationUsage, func(ctx context.Context) error {
		if *cuts < 1 || *replica != "" && *primary != "" {
			return trial.ErrUsage
		}
		return replicate(ctx, *length, *cuts, *seed, strings.Fields(*primary), strings.Fields(cmp.Or(*replica, "redis-server")))
	})
}

// replicate starts a primary and its replica, and runs the rounds. If no command
// line is given for the primary, the reference server is the primary; otherwise
// it is the replica.
func replicate(ctx context.Context, length time.Duration, cuts int, seed uint64, primary, replica []string) error {
	own := append([]string{trial.Program("server")}, peer.LoopArgs()...)
	roles := fmt.Sprintf("the reference server follows %s", strings.Join(primary, " "))
	if len(primary) == 0 {
		roles = fmt.Sprintf("%s follows the reference server", strings.Join(replica, " "))
		primary = own
	} else {
		replica = own
	}
	fmt.Printf("replication: %v, %d cuts, seed %d, %d writers; %s\n", length, cuts, seed, replicationWriters, roles)
	first, err := trial.Serve(ctx, primary, nil, "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0", "--repl-backlog-size", backlog)
	if err != nil {
		return err
	}
	defer first.Close()
	link, err := tcpproxy.Listen(first.Addr, tcpproxy.Options{})
	if err != nil {
		return err
	}
	defer link.Close()
	host, port, _ := net.SplitHostPort(link.Addr())
	second, err := trial.Serve(ctx, replica, nil, "--enable-debug-command", "yes", "--replicaof", host+" "+port)
	if err != nil {
		return err
	}
	defer second.Close()
	reference := second
	if primary[0] == own[0] {
		reference = first
	}
	fmt.Printf("active event loops: %s\n", reference.Client.Info("active_event_loops"))
	return replicationRounds(ctx, length, cuts, seed, link, first.Addr, first.Client, second.Client)
}

// replicationRounds changes data, cuts the link at a random moment of each
// round, and compares the data at the round's end.
func replicationRounds(ctx context.Context, length time.Duration, cuts int, seed uint64, link *tcpproxy.Proxy, primaryAddr string,
	primary, replica *resp.Client) error {
	var loads []*peer.Load
	for i := range uint64(replicationWriters) {
		loads = append(loads, peer.NewLoad(seed*uint64(replicationWriters)+i, replicationKeys, ""))
	}
	random := rand.New(rand.NewPCG(seed, 1))
	round := length / time.Duration(cuts)
	for cut := range cuts {
		cutting := time.AfterFunc(trial.RandomDuration(random, round), link.Cut)
		commands, err := replicationChange(ctx, primaryAddr, loads, round)
		cutting.Stop()
		if err := errors.Join(ctx.Err(), err); err != nil {
			return err
		}
		began := time.Now()
		if err := awaitOffset(ctx, primary, replica); err != nil {
			return fmt.Errorf("round %d: %w", cut+1, err)
		}
		took := time.Since(began)
		if err := awaitEqual(ctx, primary, replica); err != nil {
			return fmt.Errorf("round %d: %w", cut+1, err)
		}
		fmt.Printf("round %2d: %8d commands, all received after %4d ms, and equal; offset %s, full syncs %s, partial %s\n", cut+1, commands,
			took.Milliseconds(), primary.Info("master_repl_offset"), primary.Info("sync_full"), primary.Info("sync_partial_ok"))
	}
	if full := primary.Info("sync_full"); primary.Err == nil && full != "1" {
		return fmt.Errorf("there were %s full synchronisations, although the backlog contains everything", full)
	}
	return errors.Join(primary.Err, replica.Err)
}

// replicationChange runs the writers for the given duration, and returns the
// number of commands that they sent.
func replicationChange(ctx context.Context, addr string, loads []*peer.Load, length time.Duration) (commands int, err error) {
	ctx, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	sent := make([]int, len(loads))
	err = trial.Go(ctx, len(loads), func(ctx context.Context, i int) error {
		c, err := resp.Dial(addr)
		if err != nil {
			return err
		}
		defer c.Close()
		for c.Err == nil && ctx.Err() == nil {
			sent[i] += len(c.Send(loads[i].Next()...))
		}
		return c.Err
	}).Wait()
	return lists.Sum(sent), err
}

// awaitOffset waits until the replica has received all changes that the primary
// has made so far.
func awaitOffset(ctx context.Context, primary, replica *resp.Client) error {
	want, err := strconv.Atoi(primary.Info("master_repl_offset"))
	if err != nil {
		return errors.Join(primary.Err, err)
	}
	return trial.Await(ctx, replicationEqualLimit, func() error {
		if got, _ := strconv.Atoi(replica.Info("slave_repl_offset")); got < want {
			return fmt.Errorf("the replica is at offset %d of %d", got, want)
		}
		return nil
	})
}

// awaitEqual waits until both servers have the same data. Equal results of
// DEBUG DIGEST are enough. Newer servers format scores differently, so their
// digests may differ although the data are equal. For them, awaitEqual also
// compares the values.
func awaitEqual(ctx context.Context, primary, replica *resp.Client) error {
	for deadline := time.Now().Add(replicationEqualLimit); ; {
		primary.Ask("SCAN", "0", "COUNT", strconv.Itoa(math.MaxInt32)) // a full SCAN deletes expired keys, which could otherwise linger
		if primary.Ask("DEBUG", "DIGEST").Text == replica.Ask("DEBUG", "DIGEST").Text {
			return errors.Join(primary.Err, replica.Err)
		}
		if (isNewer(primary) || isNewer(replica)) && len(peer.Differences(primary.Ask, replica.Ask, 1)) == 0 {
			return errors.Join(primary.Err, replica.Err)
		}
		if err := errors.Join(ctx.Err(), primary.Err, replica.Err); err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("the data differ:\n%s", strings.Join(peer.Differences(primary.Ask, replica.Ask, 10), "\n"))
		}
	}
}

func isNewer(c *resp.Client) bool { return !strings.HasPrefix(c.Info("redis_version"), "7.0.") }
