// Package causes checks that loadgen run and analyze latency name the cause of slow
// requests, which is known because it was planted.
//
//	                         ┌─▶ loadgen run, analyze latency ─▶ diagnoses ───┐
//	draw ─▶ plants ─▶ real servers                                            ├─▶ judge
//	                         └─▶ own prober, SLOWLOG, INFO ─▶ what to name ───┘
//
// The trial shares no code with the diagnosis, and reads only the programs' JSON.
package causes

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/scripts/trials.d/trial"
)

const usage = `usage: scripts/trials causes [FLAGS]

Plants a cause of slow requests, a pair of causes, or nothing in one node of a real
server or cluster, while loadgen run and analyze latency measure it. The trial's own
PINGs tell whether p99 rose, and which cause of a pair dominates. A diagnosis is

  named   if it has that cause, on the right node,
  MISSED  if it does not, although p99 rose and the server shows the cause,
  WRONG   if it has a cause that was not planted, other than the program's own delay.

A lack of CPU that was not planted is not wrong if /proc confirms it. Where a remedy is a
setting, the draw is planted again with that setting.

The exit code is 1 if a program names fewer than nine of ten causes or a wrong one, gives
a false all-clear, or names a cause in more than one of 20 empty draws; if a setting does
not remove its stall; if the busy time in an account is 10 % off that in /proc; or if
analyze latency writes or costs a server 0.5 % of a core. The defaults take about 7
minutes and 4 GB of memory, on an idle machine. Forks, fsync stalls and wrong clocks need cc.

` + trial.ServerHelp + "\n"

type options struct {
	seed    uint64
	servers string
	causes  string
	pairs   int
	empty   int
	only    string
	cost    time.Duration
	keep    string

	everywhere bool
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o options
	names := lists.Map(causes, func(c *cause) string { return c.name })
	flags.Uint64Var(&o.seed, "seed", 1, "seed of the draws")
	flags.StringVar(&o.servers, "servers", "", "`products` or paths of servers, with commas (default: redis7,redis8,valkey if installed)")
	flags.StringVar(&o.causes, "causes", strings.Join(names, ","), "`causes` to plant; may be empty")
	flags.BoolVar(&o.everywhere, "everywhere", false, "plant each cause on every server, instead of one that the seed chooses")
	flags.IntVar(&o.pairs, "pairs", 2, "number of pairs of these causes, on the first server")
	flags.IntVar(&o.empty, "empty", 20, "number of draws without a cause, on all servers together")
	flags.StringVar(&o.only, "only", "", "make only these `draws` of the table, such as valkey-fork,redis7-empty-4")
	flags.DurationVar(&o.cost, "cost", 20*time.Second, "how long to measure the cost of analyze latency (0: not at all)")
	flags.StringVar(&o.keep, "keep", "", "`folder` in which each draw's outputs and the trial's own evidence are kept")
	trial.DefineCoarse(flags)
	return trial.New(usage, o.run)
}

func (o *options) run(ctx context.Context) error {
	if o.pairs < 0 || o.empty < 0 || o.cost < 0 {
		return fmt.Errorf("-pairs, -empty and -cost must not be negative: %w", trial.ErrUsage)
	}
	servers, err := o.findServers()
	if err != nil {
		return err
	}
	draws, err := o.drawAll(servers)
	if err != nil {
		return err
	}
	dir := trial.Folder()
	if trial.Installed("cc") == nil {
		draws = withoutLibraries(draws)
	} else if err := compileLibraries(ctx, dir); err != nil {
		return err
	}

	b := bench{dir: dir, keep: cmp.Or(o.keep, dir)}
	all, err := b.measureAll(ctx, draws)
	var missed, tooHigh error
	if len(all) > 0 {
		missed = printTable(all)
	}
	if err == nil && o.cost > 0 {
		tooHigh, err = b.checkCosts(ctx, os.Stdout, servers, o.cost)
	}
	return errors.Join(err, firstFailure(all), judgeCoarsely(all), trial.Verdict(errors.Join(missed, tooHigh)))
}

// fields returns the elements of a list with commas.
func fields(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

// findServers returns the servers of -servers, or else the real ones that are installed.
func (o *options) findServers() (servers []string, err error) {
	for _, server := range fields(cmp.Or(o.servers, "redis7,redis8,valkey")) {
		switch {
		case server == trial.Reference:
			return nil, fmt.Errorf("-servers: the causes need a real server: %w", trial.ErrUsage)
		case trial.Server(server) != nil:
			servers = append(servers, server)
		case o.servers != "":
			return nil, fmt.Errorf("-servers: %s is not installed: install it with scripts/peers", server)
		default:
			fmt.Printf("skipped: %s is not installed\n", server)
		}
	}
	if len(servers) == 0 {
		return nil, errors.New("no server is installed: install one with scripts/peers")
	}
	return servers, nil
}

var separators = regexp.MustCompile(`[^\w.]+`)

// serverName returns a product, or a server's command line, as part of a folder's name.
func serverName(server string) string {
	return strings.Trim(separators.ReplaceAllString(server, "_"), "_.")
}

// drawAll returns the draws that the flags select.
func (o *options) drawAll(servers []string) ([]*draw, error) {
	chosen, err := pick("-causes", fields(o.causes), causes, func(c *cause) string { return c.name })
	if err != nil {
		return nil, err
	}
	all := slices.Concat(singleDraws(o.seed, servers, chosen, o.everywhere || o.only != ""), pairDraws(o.seed, servers[0], chosen, o.pairs),
		emptyDraws(o.seed, servers, o.empty))
	if o.only == "" {
		return all, nil
	}
	return pick("-only", fields(o.only), all, func(d *draw) string { return d.name })
}

// pick returns the items that a flag names, in the order of all.
func pick[T any](flagName string, wanted []string, all []T, nameOf func(T) string) ([]T, error) {
	names := lists.Map(all, nameOf)
	for _, name := range wanted {
		if !slices.Contains(names, name) {
			return nil, fmt.Errorf("%s %s: want some of %s: %w", flagName, name, strings.Join(names, ","), trial.ErrUsage)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool { return !slices.Contains(wanted, nameOf(item)) }), nil
}

// withoutLibraries returns the draws that need no C compiler, with right clocks.
func withoutLibraries(all []*draw) []*draw {
	fmt.Println("skipped: forks, fsync stalls and wrong clocks need a C compiler, and cc is not installed")
	for _, d := range all {
		d.clockOffset = 0
	}
	return slices.DeleteFunc(all, func(d *draw) bool { return len(d.libraries()) > 0 })
}

// measureAll measures one draw at a time, and tells of each on stderr. A draw that cannot
// be planted does not stop the others.
func (b bench) measureAll(ctx context.Context, draws []*draw) (all []*result, errs error) {
	for i, d := range draws {
		began := time.Now()
		fmt.Fprintf(os.Stderr, "%d of %d: %s: %v\n", i+1, len(draws), d.name, d)
		r, err := b.measure(ctx, d)
		if ctx.Err() != nil {
			return all, errors.New("interrupted")
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "  %v\n", err)
			errs = errors.Join(errs, fmt.Errorf("%s: %w", d.name, err))
			continue
		}
		all = append(all, r)
		fmt.Fprintf(os.Stderr, "  %s / %s, after %v\n", r.outcome(r.diagnoses[0]), r.outcome(r.diagnoses[1]), time.Since(began).Round(time.Second))
	}
	return all, errs
}
