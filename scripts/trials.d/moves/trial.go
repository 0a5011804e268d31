// Package moves moves slots between real servers and the reference server while
// clients write, and looks for lost and duplicated writes. It interrupts the
// moves partway through. With -replicas, it instead kills a primary whose
// replica runs a different product. With -late, it delays the cluster bus.
package moves

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"

	"slotbench/scripts/trials.d/trial"
)

const movesUsage = `Moves 300 slots with keys of every type from one node of a cluster to another, as a
whole (CLUSTER MIGRATESLOTS), while clients write to them. At a random moment the move is
cancelled, or its target or source is killed (kill -9) and comes back some seconds later
with its append-only file. Afterwards

  all nodes serve and agree who owns each slot, none is open, no migration under way,
  every acknowledged write is there, once, and
  no key is at a node that does not own its slot.

  scripts/trials moves                              valkey-server to the reference server, and back
  scripts/trials moves -rounds 10 -pairs all        also from Valkey to Valkey, and between two of ours
  scripts/trials moves -pairs ours-valkey -cases 'target killed,source killed' -seed 7
  VALKEY_SERVER='chroot /newer /usr/bin/valkey-server' scripts/trials moves
  scripts/trials moves -planted lost-tail           with a fault that must be found

The table has a row for each direction and case: the number of rounds in which the slots
moved or stayed, of writes that were lost or exist twice (including deleted ones that are
back), and of clusters that did not recover within a minute. Each round has a line on
standard error. The exit code is 1 if there was a fault.

With -double, both nodes of a move between reference servers are killed or stopped, at a
message of the handover that a proxy has caught. They return in either order.

  scripts/trials moves -double 300                  takes up to five minutes

With -replicas, the primary has a replica of the same or another product. Its slots move
to another node and back all the time, key by key in groups or as a whole, and it is killed
at a random moment. The replica must take over, and no write may be lost that WAIT had
confirmed. The only exceptions are slots that are moving back to the primary at that
moment, since the replica had deleted their keys. Each round has a new cluster.

  scripts/trials moves -replicas mixed              replicas of another product: ours of Redis 8 and Valkey, theirs of ours
  scripts/trials moves -replicas all -rounds 10     also replicas of the same product
  scripts/trials moves -replicas valkey-ours,ours-redis8 -seed 7    PRIMARY-REPLICA

This table shows how often the replica had to copy everything again (resyncs), the number
of keys with a write that the replica had confirmed, and how many of these and of the other
writes were lost. Other writes may be lost, since only the primary had them.
Redis 8 and Valkey 9 cannot read each other's data.

With -late, slotbench's own mover moves slots among three primaries with a replica each,
while every connection of the cluster bus is late by random times. Nothing is dropped, and
no node fails. A move often returns the slots of the one before, or passes slots on through
a node that has just taken some. After each, all keys must be there.

  scripts/trials moves -late 200                    Redis 7, Redis 8 and Valkey at once; takes ten minutes
  scripts/trials moves -late 20 -servers redis7 -seed 7

The nodes sync their append-only files before each answer. With -fsync everysec, Valkey and
Redis may answer before they write, so that kill -9 loses writes even without a move.

`

// movesOptions holds the flags.
type movesOptions struct {
	rounds  int
	seed    uint64
	pairs   string
	cases   string
	planted string
	fsync   string

	replicas string
	double   int
	late     int
	servers  string
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o movesOptions
	flags.IntVar(&o.rounds, "rounds", 3, "number of rounds for each direction and case")
	flags.Uint64Var(&o.seed, "seed", 1, "seed for the writes, the delays and the moments of the events; how far a move has got by then differs between runs")
	flags.StringVar(&o.pairs, "pairs", "mixed", "pairs source-target, separated by commas: ours-valkey, valkey-ours, valkey-valkey, ours-ours; mixed means the first two; or all")
	flags.StringVar(&o.cases, "cases", strings.Join(cases, ","), "events during the moves, separated by commas")
	flags.StringVar(&o.replicas, "replicas", "", "test replicas instead: pairs primary-replica of ours, redis8 and valkey, separated by commas; or mixed or all")
	flags.IntVar(&o.double, "double", 0, "test this many double faults during handovers instead")
	flags.IntVar(&o.late, "late", 0, "make this many moves on each server and by each strategy with a late cluster bus instead")
	flags.StringVar(&o.servers, "servers", "redis7,redis8,valkey", "the servers of -late, separated by commas")
	flags.StringVar(&o.planted, "planted", "", "build the reference server with a fault: lost-tail loses writes during a move")
	flags.StringVar(&o.fsync, "fsync", "always", "appendfsync of all nodes")
	return trial.New(movesUsage, func(ctx context.Context) error {
		if o.late > 0 {
			return tryLateBus(ctx, o)
		}
		rows, err := o.rows()
		var pairs []*pairRow
		if o.replicas != "" {
			rows = nil
			pairs, err = pairRows(o.replicas)
		}
		if o.double > 0 {
			rows, pairs = []*movesRow{{from: ours, to: ours, event: doubleFault}}, nil
		}
		if err == nil && (o.rounds < 1 || o.double < 0) {
			err = errors.New("want 1 round or more")
		}
		if err != nil {
			return fmt.Errorf("%w: %w", err, trial.ErrUsage)
		}
		err = movesTry(ctx, o, rows, pairs)
		printMoveRows(rows)
		printPairs(pairs)
		return err
	})
}

// rows returns a row for each pair of source and target, and each case.
func (o movesOptions) rows() (rows []*movesRow, err error) {
	pairs := strings.Split(o.pairs, ",")
	switch o.pairs {
	case "mixed":
		pairs = []string{"ours-valkey", "valkey-ours"}
	case "all":
		pairs = []string{"ours-valkey", "valkey-ours", "valkey-valkey", "ours-ours"}
	}
	for _, pair := range pairs {
		from, to, _ := strings.Cut(pair, "-")
		for _, name := range []string{from, to} {
			if name != ours && name != valkey {
				return nil, fmt.Errorf("-pairs %s: want ours-valkey, valkey-ours, valkey-valkey, ours-ours, mixed or all", pair)
			}
		}
		for _, event := range strings.Split(o.cases, ",") {
			if !slices.Contains(cases, event) {
				return nil, fmt.Errorf("-cases %q: want %s", event, strings.Join(cases, ", "))
			}
			rows = append(rows, &movesRow{from: from, to: to, event: event})
		}
	}
	return rows, nil
}

// The products that nodes can run.
const (
	ours   = "ours"
	valkey = "valkey"
	redis8 = "redis8"
)

// movesTry runs every row. It returns an error if it finds a fault.
func movesTry(ctx context.Context, o movesOptions, rows []*movesRow, pairs []*pairRow) error {
	commands := map[string][]string{valkey: trial.Server(valkey), redis8: trial.Server(redis8)}
	for name, command := range commands {
		needed := slices.ContainsFunc(rows, func(r *movesRow) bool { return r.from == name || r.to == name }) ||
			slices.ContainsFunc(pairs, func(r *pairRow) bool { return r.primary == name || r.replica == name })
		if needed && command == nil {
			return fmt.Errorf("there is no server for %s: install one with scripts/peers, or name it in %s_SERVER", name, strings.ToUpper(name))
		}
	}
	server, err := trial.PlantedServer(ctx, o.planted)
	if err != nil {
		return err
	}
	commands[ours] = []string{server, "--control", "gossip"}
	if len(pairs) > 0 {
		return tryPairs(ctx, o, pairs, commands)
	}
	wrong := false
	for i, r := range rows {
		fmt.Fprintf(os.Stderr, "%s to %s, %s\n", r.from, r.to, r.event)
		r.cluster, r.random = &movesCluster{commands: commands, fsync: o.fsync}, rand.New(rand.NewPCG(o.seed, uint64(i)))
		if r.event == doubleFault {
			err = r.runDoubles(ctx, o)
		} else {
			err = r.run(ctx, o.rounds)
		}
		if err != nil {
			return fmt.Errorf("%s to %s, %s: %w", r.from, r.to, r.event, err)
		}
		wrong = wrong || r.lost+r.duplicated+r.broken > 0
	}
	if wrong {
		return errors.New("writes were lost or duplicated, or a cluster did not recover")
	}
	return nil
}

func printMoveRows(rows []*movesRow) {
	if len(rows) == 0 || rows[0].rounds == 0 {
		return
	}
	table := trial.NewTable("direction\tcase\trounds\tmoved\tnot moved\tlost\tduplicated\tbroken")
	for _, r := range rows {
		if r.rounds > 0 {
			table.Row("%s to %s\t%s\t%d\t%d\t%d\t%d\t%d\t%d", r.from, r.to, r.event, r.rounds, r.moved, r.stayed, r.lost, r.duplicated, r.broken)
		}
	}
	table.Print()
}
