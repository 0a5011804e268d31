//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/scripts/trials.d/trial"
)

// catchUpLimit is how long a replica may take to connect, or to receive all
// changes.
const catchUpLimit = time.Minute

// benchDurable prints the SETs per CPU second of a primary that has a replica and
// an append-only file. The replica is the reference server for all, on the
// client's core. Rewrites are off: Redis makes them in a child process, whose
// CPU time would not count.
func benchDurable(ctx context.Context, o benchOptions) error {
	load := plain("SET", valueBytes, 50, 16)
	rates := make([][]float64, len(o.servers))
	for round := range o.rounds {
		for i := range o.servers {
			which := (i + round) % len(o.servers)
			progress("round %d of %d, %s", round+1, o.rounds, o.servers[which].name)
			f, err := driveDurable(ctx, o, o.servers[which], load)
			if err != nil {
				return fmt.Errorf("%s: %w", o.servers[which].name, err)
			}
			rates[which] = append(rates[which], f.perCPUSecond)
		}
	}
	progressEnd()
	fmt.Printf("%s, with a replica and appendonly yes; medians of %d interleaved rounds\n", load, o.rounds)
	var rows [][]string
	for i, p := range o.servers {
		rate := lists.Median(rates[i])
		rows = append(rows, cells("%s\t%.0f\t%.2f", p.name, rate/1000, lists.Median(rates[0])/rate))
	}
	printRows([]string{"server", "thousand per CPU second", "slotbench / this"}, rows)
	return nil
}

// driveDurable measures a new primary, and checks that its replica has got all
// changes over the first connection.
func driveDurable(ctx context.Context, o benchOptions, p product, load benchLoad) (figure, error) {
	primary, err := o.start(ctx, p, "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0",
		"--repl-diskless-sync-delay", "0", "--client-output-buffer-limit", "replica 0 0 0")
	if err != nil {
		return figure{}, err
	}
	defer primary.stop()
	beside := o
	beside.serverCPU = o.clientCPU
	replica, err := beside.start(ctx, o.servers[0], "--replicaof", trial.Host, strconv.Itoa(primary.Node.Port))
	if err != nil {
		return figure{}, err
	}
	defer replica.stop()
	caughtUp := func() error {
		if replica.Client.Info("master_link_status") != "up" || replica.Client.Info("slave_repl_offset") != primary.Client.Info("master_repl_offset") {
			return errors.New("the replica lacks changes")
		}
		return nil
	}
	if err := errors.Join(trial.Await(ctx, catchUpLimit, caughtUp), primary.prepare(ctx, load), trial.Await(ctx, catchUpLimit, caughtUp)); err != nil {
		return figure{}, err
	}
	f, err := drive(ctx, o, primary.Instance, load, 0, o.seconds)
	if err == nil {
		err = trial.Await(ctx, catchUpLimit, caughtUp)
	}
	if syncs := primary.Client.Info("sync_full"); err == nil && syncs != "1" {
		err = fmt.Errorf("%s full synchronisations, want 1", syncs)
	}
	return f, err
}
