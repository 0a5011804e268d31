package reshardings

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

const raceUsage = `Takes equal clusters from three nodes to four under load, each with another mover, and
compares their times and the clients' p99. All but "default" move the same slots.

  scripts/trials movers
  scripts/trials movers -products redis7 -keyspaces strings -movers cli,default -rounds 3

Key by key, on redis7:

  cli       redis-cli --cluster rebalance
  default   analyze balance --apply, which first measures every key: no slower than cli,
            at twice its p99 at most
  planned   the same with --plan, which measures only the keys that move; likewise
  off       planned, with --max-latency off: its moves take a third of cli's time at most
  far-cli   cli, 2 ms away from the nodes; the new node gets a tenth of a share
  far       planned, likewise: its moves take a third of far-cli's time at most

Atomically, on valkey and redis8:

  server    CLUSTER MIGRATESLOTS at all sources at once; CLUSTER MIGRATION IMPORT in turn
  atomic    analyze balance --apply --plan: its moves take 1.5 times as long at most

The table has the medians of the rounds. The exit code is 1 if a limit is missed, if a
key or an acknowledged write is lost, or if analyze misreports the slots or bytes that it moved.

` + trial.ServerHelp

// race holds the flags of the race.
type race struct {
	options
	movers  string
	repeats int
	clients int
}

// DefineRace defines the flags of the trial that races the movers, and returns it.
func DefineRace(flags *flag.FlagSet) trial.Trial {
	var o race
	trial.DefineCoarse(flags)
	flags.StringVar(&o.products, "products", "redis7,valkey,redis8", "servers to test, separated by commas")
	flags.StringVar(&o.keyspaces, "keyspaces", "strings,collections", "keyspaces as in scripts/trials reshardings, separated by commas")
	flags.StringVar(&o.movers, "movers", strings.Join(lists.Map(racers, func(r racer) string { return r.name }), ","), "movers, separated by commas")
	flags.Int64Var(&o.megabytes, "megabytes", 125, "size of a keyspace in MB of used_memory")
	flags.Uint64Var(&o.seed, "seed", 1, "seed of the keyspaces")
	flags.IntVar(&o.rate, "rate", 500, "requests per second of the load")
	flags.IntVar(&o.clients, "clients", ledger.LoadClients, "clients that share the load; each sends one request after the other")
	flags.IntVar(&o.repeats, "rounds", 1, "how often each mover runs")
	return trial.New(raceUsage, o.run)
}

// score holds what a mover took, in seconds, or as multiples of what its rival took.
type score struct{ command, moves, p99 float64 }

// racer is a way to move slots.
type racer struct {
	name        string
	atomic, far bool
	move        func(*heat, context.Context) (moves time.Duration, err error)
	rival       string
	most        score // 0: no limit
}

var racers = []racer{
	{name: "cli", move: (*heat).byCLI},
	{name: "default", move: byBalance(false), rival: "cli", most: score{command: 1, p99: 2}},
	{name: "planned", move: byBalance(true), rival: "cli", most: score{command: 1, p99: 2}},
	{name: "off", move: byBalance(true, "--max-latency", "off"), rival: "cli", most: score{moves: 1. / 3}},
	{name: "far-cli", far: true, move: (*heat).byCLI},
	{name: "far", far: true, move: byBalance(true), rival: "far-cli", most: score{moves: 1. / 3}},
	{name: "server", atomic: true, move: (*heat).byServers},
	{name: "atomic", atomic: true, move: byBalance(true, "--strategy", "atomic"), rival: "server", most: score{moves: 1.5}},
}

func (o *race) run(ctx context.Context) error {
	rounds, err := o.rounds()
	if err != nil {
		return err
	}
	names := strings.Split(o.movers, ",")
	chosen := slices.DeleteFunc(slices.Clone(racers), func(r racer) bool { return !slices.Contains(names, r.name) })
	if len(chosen) != len(names) || o.repeats < 1 || o.clients < 1 {
		return fmt.Errorf("want -movers of those in -help, and at least 1 round and 1 client: %w", trial.ErrUsage)
	}
	table := trial.NewTable("cluster\tmover\tcommand\tmoves\tp99")
	defer table.Print()
	var misses []error
	for _, r := range rounds {
		field := slices.DeleteFunc(slices.Clone(chosen), func(m racer) bool { return m.atomic == (r.product == "redis7") })
		scores := map[string][]score{}
		for _, m := range slices.Repeat(field, o.repeats) {
			s, err := r.runHeat(ctx, m, o.clients)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", r.name(), m.name, err)
			}
			scores[m.name] = append(scores[m.name], s)
		}
		for _, m := range field {
			cell := func(what string, of func(score) float64) string {
				own := lists.Median(lists.Map(scores[m.name], of))
				if scores[m.rival] == nil {
					return human.Seconds(own)
				}
				ratio := own / lists.Median(lists.Map(scores[m.rival], of))
				if most := of(m.most); most > 0 && ratio > most {
					misses = append(misses, fmt.Errorf("%s, %s: %s: %.2f times that of %s, want %.2f at most", r.name(), m.name, what, ratio, m.rival, most))
				}
				return fmt.Sprintf("%s (×%.2f)", human.Seconds(own), ratio)
			}
			table.Cells(r.name(), m.name, cell("command", func(s score) float64 { return s.command }),
				cell("moves", func(s score) float64 { return s.moves }), cell("p99", func(s score) float64 { return s.p99 }))
		}
	}
	return trial.Verdict(errors.Join(misses...))
}

// farWeight is the new node's share from afar, where redis-cli would take minutes for a whole one.
const farWeight = 0.1

// runHeat lets one mover reshard a new cluster.
func (r *round) runHeat(ctx context.Context, m racer, clients int) (s score, err error) {
	if err := r.makeFolder(); err != nil {
		return s, err
	}
	c, err := launchCluster(ctx, r.server)
	if err != nil {
		return s, err
	}
	defer c.End()
	if _, err := fill(ctx, c, keyspaces[r.keyspace], r.megabytes*megabyte, r.seed); err != nil {
		return s, err
	}
	if err := c.addNode(ctx); err != nil {
		return s, err
	}
	h := &heat{cluster: c, product: r.product, planFile: filepath.Join(r.dir, "plan.json"), weight: 1, entry: c.Addrs[0]}
	if m.far {
		h.weight = farWeight
		far, err := startDistance(c.Addrs)
		if err != nil {
			return s, err
		}
		defer far.close()
		h.entry = far[c.Addrs[0]].Addr()
	}
	if err := h.makePlan(ctx); err != nil {
		return s, err
	}
	l, err := ledger.StartClients(ctx, c.Addrs, ledger.NewCounters("load:", 1000), r.rate, clients)
	if err != nil {
		return s, err
	}
	defer l.Stop()
	keys := c.KeyCount()
	l.Waits()
	began := time.Now()
	moves, err := m.move(h, ctx)
	s = score{command: time.Since(began).Seconds(), moves: moves.Seconds(), p99: trial.Percentile(l.Waits(), 99).Seconds()}
	if err != nil {
		return s, err
	}
	if err := errors.Join(trial.Await(ctx, agreeLimit, func() error { return h.checkResult(keys) }), l.Check(ctx), c.Err()); err != nil {
		return s, err
	}
	if err := h.checkReport(ctx); err != nil {
		return s, err
	}
	if l.Failed.Load() > 0 {
		return s, fmt.Errorf("the load: %v", l)
	}
	r.say("%s took %s (moves %s) among %s; p99 %s", m.name, human.Seconds(s.command), human.Seconds(s.moves), human.Counted(keys, "key"), human.Seconds(s.p99))
	return s, nil
}

// checkResult returns nil if the cluster is whole, has all keys, and the new node its part of them.
func (h *heat) checkResult(keys int64) error {
	const tolerance = 0.5 // a plan by bytes may take fewer keys
	reply, err := trial.Ask(h.Addrs[firstNodes], "DBSIZE")
	got, _ := strconv.ParseFloat(reply.Text, 64)
	if now := h.KeyCount(); err == nil && (now != keys || got < (1-tolerance)*float64(keys)*h.weight/(firstNodes+h.weight)) {
		err = fmt.Errorf("the nodes have %d of %d keys, and the new one has %.0f", now, keys, got)
	}
	return errors.Join(err, h.Whole())
}

// checkReport holds what analyze has reported against the slots of the new node, and the
// memory that this node reports for their keys.
func (h *heat) checkReport(ctx context.Context) error {
	if h.reported == nil {
		return nil
	}
	after, err := h.Topology(ctx)
	if err != nil {
		return err
	}
	if slots := after.Slots(firstNodes); h.reported.Slots != slots {
		return fmt.Errorf("analyze reports %d moved slots, and the new node has %d", h.reported.Slots, slots)
	}
	nodes := connections{}
	defer nodes.close()
	keys, err := trial.Ask(h.Addrs[firstNodes], "KEYS", "*")
	if err != nil {
		return err
	}
	bytes, err := nodes.sum(h.Addrs[firstNodes], lists.Map(trial.Texts(keys), func(key string) []string {
		return []string{"MEMORY", "USAGE", key, "SAMPLES", "0"}
	})...)
	return cmp.Or(err, trial.Roughly("bytes_moved", h.reported.Bytes, float64(bytes)))
}

// storePlan writes the plan file.
func (h *heat) storePlan() error {
	file, err := os.Create(h.planFile)
	if err != nil {
		return err
	}
	return errors.Join(h.plan.Write(file), file.Close())
}
