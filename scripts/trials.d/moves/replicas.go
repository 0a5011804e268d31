package moves

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// longestRun is how long, at most, migrations run before the primary is killed.
const longestRun = 5 * time.Second

// pairRow is a row of the table. It holds the products of a primary and its
// replica, the migration strategy, and the sums over all rounds.
type pairRow struct {
	primary, replica string // names of products
	strategy         targets.Strategy

	rounds, moves, broken int
	resyncs               int // full synchronisations after the first one
	sums                  heldSums
}

// pairRows returns a row for each pair of products and each strategy. There is
// no pair of Redis 8 and Valkey 9, because they cannot read each other's data.
func pairRows(pairs string) (rows []*pairRow, err error) {
	names := []string{ours, redis8, valkey}
	wanted := strings.Split(pairs, ",")
	for _, primary := range names {
		for _, replica := range names {
			if primary != replica && primary != ours && replica != ours {
				continue
			}
			at := slices.Index(wanted, primary+"-"+replica)
			if at >= 0 {
				wanted = slices.Delete(wanted, at, at+1)
			} else if pairs != "all" && (pairs != "mixed" || primary == replica) {
				continue
			}
			for _, strategy := range []targets.Strategy{targets.KeyByKey, targets.Atomic} {
				rows = append(rows, &pairRow{primary: primary, replica: replica, strategy: strategy})
			}
		}
	}
	if pairs != "all" && pairs != "mixed" && len(wanted) > 0 {
		return nil, fmt.Errorf("-replicas %s: want mixed, all, or comma-separated PRIMARY-REPLICA pairs of ours, redis8 and valkey (redis8 and valkey cannot replicate each other)", pairs)
	}
	return rows, nil
}

// tryPairs runs every row. It returns an error if a write that a replica had
// confirmed is lost, if a replica needs a second full synchronisation, or if a
// cluster does not recover.
func tryPairs(ctx context.Context, o movesOptions, rows []*pairRow, commands map[string][]string) error {
	wrong := false
	for i, r := range rows {
		say("%s with a replica of %s, slots move %s", r.primary, r.replica, r.strategy)
		random := rand.New(rand.NewPCG(o.seed, uint64(i)))
		for range o.rounds {
			r.rounds++
			if err := r.round(ctx, &movesCluster{commands: commands, fsync: o.fsync}, trial.RandomDuration(random, longestRun)); err != nil {
				if ctx.Err() != nil {
					return ctx.Err()
				}
				r.broken++
				say("  %2d: BROKEN: %v", r.rounds, err)
			}
		}
		wrong = wrong || r.sums.lostHeld+r.resyncs+r.broken > 0
	}
	if wrong {
		return errors.New("writes were lost that a replica had confirmed, a replica needed another full synchronisation, or a cluster did not recover")
	}
	return nil
}

// round kills the primary after the given delay. It waits until the replica has
// taken over, and checks which writes are still there.
func (r *pairRow) round(ctx context.Context, c *movesCluster, after time.Duration) (err error) {
	defer c.nodes.Close()
	if err := c.form(ctx, r.primary, r.primary, r.primary, r.replica); err != nil {
		return err
	}
	successor := c.nodes[3]
	victim := c.nodes[0]
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w\n%s\n%s", err, victim.Explain(), successor.Explain())
		}
	}()
	running, stop := context.WithCancel(ctx)
	defer stop()
	load := newHeldLoad()
	writers := load.begin(running, c.nodes.Addrs())
	t := &slotShuttle{all: nodesOf(c.nodes[:3]), strategy: r.strategy, addr: victim.Addr}
	defer t.all.Close()
	t.returning.Store(&time.Time{})
	mover := trial.Go(running, 1, t.run)

	if err := await.Pause(ctx, after); err != nil {
		return err
	}
	resyncs, err := resyncsOf(victim)
	if err != nil {
		return err
	}
	returning, moves := *t.returning.Load(), int(t.moves.Load())
	killed := time.Now()
	if err := victim.Signal(ctx, syscall.SIGKILL); err != nil {
		return err
	}
	c.nodes = c.nodes[1:]
	defer victim.Close()
	stop()
	if err := writers.Wait(); err != nil {
		return err
	}
	if err := trial.Await(ctx, movesWholeLimit, func() error { return c.checkTakenOver(successor) }); err != nil {
		return err
	}
	took := time.Since(killed)
	if err := mover.Wait(); err != nil && t.endedAt.Before(killed) {
		return fmt.Errorf("a move failed before anything was killed: %w", err)
	}
	if err := trial.Await(ctx, movesWholeLimit, func() error { return errors.Join(c.closeSlots(ctx, victim, successor), c.whole()) }); err != nil {
		return err
	}
	sums, err := load.check(ctx, c.nodes.Addrs(), returning)
	if err != nil {
		return err
	}
	r.moves, r.resyncs = r.moves+moves, r.resyncs+resyncs
	r.sums.keys, r.sums.held = r.sums.keys+sums.keys, r.sums.held+sums.held
	r.sums.lostHeld, r.sums.lostOthers = r.sums.lostHeld+sums.lostHeld, r.sums.lostOthers+sums.lostOthers
	say("  %2d: killed after %s, %d moves and %d resyncs, replaced after %s; the replica had confirmed writes of %d of %d keys; lost: %d of these, %d others",
		r.rounds, after.Round(time.Millisecond), moves, resyncs, took.Round(time.Millisecond), sums.held, sums.keys, sums.lostHeld, sums.lostOthers)
	return nil
}

// resyncsOf returns how many full synchronisations the node has served, not
// counting the first.
func resyncsOf(n *trial.Instance) (int, error) {
	info, err := trial.Info(n.Addr)
	return max(0, int(info.Int("sync_full"))-1), err
}

// checkTakenOver returns an error until successor owns the slots of its former
// primary.
func (c *movesCluster) checkTakenOver(successor *trial.Instance) error {
	view, err := trial.View(c.nodes[0].Addr)
	if err != nil {
		return err
	}
	if view.Owner(travelSlots) != successor.Node.ID {
		return fmt.Errorf("the replica (%s) has not taken over", successor.Addr)
	}
	return nil
}

// closeSlots closes the slots that are still open after the death of a primary.
// successor, the replica that has replaced the primary, is now their source or
// target.
func (c *movesCluster) closeSlots(ctx context.Context, dead, successor *trial.Instance) error {
	all := nodesOf(c.nodes)
	defer all.Close()
	open, err := all.Transits(ctx)
	var ours []nodes.Transit
	for _, o := range open {
		for _, id := range []*string{&o.From, &o.To} {
			if *id == dead.Node.ID {
				*id = successor.Node.ID
			}
		}
		if o.Task == "" && o.From != o.To {
			ours = append(ours, o)
		}
	}
	return errors.Join(err, all.CloseSlots(ctx, ours, false))
}

func printPairs(rows []*pairRow) {
	if len(rows) == 0 || rows[0].rounds == 0 {
		return
	}
	table := trial.NewTable("primary\treplica\tslots move\trounds\tmoves\tresyncs\tkeys\theld\tlost held\tlost others\tbroken")
	for _, r := range rows {
		if r.rounds > 0 {
			table.Row("%s\t%s\t%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d", r.primary, r.replica, r.strategy, r.rounds, r.moves, r.resyncs,
				r.sums.keys, r.sums.held, r.sums.lostHeld, r.sums.lostOthers, r.broken)
		}
	}
	table.Print()
}
