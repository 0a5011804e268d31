package main

import (
	"cmp"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/compat"
	"slotbench/internal/app/experiment/run"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/shell"
	"slotbench/results/compare"
	"slotbench/workloads"
)

// The defaults of the versus command.
const (
	versusTurn = 10 * time.Millisecond // length of a turn; disturbances on most machines last longer
	versusTime = time.Minute
	versusKeys = 10_000 // number of keys, which is small because each launch must write them again
)

func newVersus(p *program) *cobra.Command {
	o := &runCommand{program: p}
	cmd := &cobra.Command{
		Use:   "versus A B [C…]",
		Short: "Find out which system is better, in a minute",
		Long: `versus interleaves two or more systems in time slices of 10 ms, in random order,
so that the machine's noise affects all of them alike. It restarts each of them
many times, says how they differ and how sure that is, and ends early once that
is clear. If a system stalls, answers slowly or does not keep up, versus begins
again with longer slices or whole runs.

A system is a target as in "loadgen run --target", and may have flags of its own
in quotes. Local systems have one node; --nodes sets another number. The load
is a closed loop; --rate makes it an open loop.`,
		Example: `  loadgen versus local:redis local:valkey
  loadgen versus local:redis local:valkey -w monitor.log
  loadgen versus local:redis 'local:redis --server-arg "io-threads 4"'
  loadgen versus --name before --name after --gate 'throughput > -3%' \
    'local:redis --binary old/redis-server' \
    'local:redis --binary new/redis-server'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return app.Usagef("versus wants two systems or more, as in loadgen versus local:redis local:valkey")
			}
			return o.versusArgs(cmd, args)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	registerTargets(f)
	registerRun(f, &o.options)
	o.registerOutput(f)
	o.registerDryRun(f)
	o.registerComparison(f)
	cli.Hide(f, "phase", "requests", "migrate", "migrate-at", "strategy", "event", "pause-probes")
	cli.Hide(f, "agents", "join", "listen", "token", "link-ca", "link-cert", "link-key")
	cli.SetDefault(f, "nodes", "1")
	cli.SetDefault(f, "rate", "0")
	cli.SetDefault(f, "arrival", "closed; poisson with --rate")
	cli.SetDefault(f, "keys", "the workload's, but at most "+strconv.Itoa(versusKeys))
	cli.SetDefault(f, "out", "runs/TIME-vs")
	f.Lookup("turns").Usage = "length of a time slice, such as 50ms (default: " + versusTurn.String() + ", or longer if a system needs that)"
	f.Lookup("primary").Usage = "`metric` that decides the conclusion (default: throughput; p99 with --rate)"
	offerFormats(f, versus.Formats)
	f.Lookup("format").Usage += " (default: a summary)"
	f.Lookup("details").Usage = "print all metrics, their p values and all warnings"
	f.Lookup("duration").Usage = "longest time that the comparison may take, unless five repetitions need more"
	f.Lookup("duration").DefValue = versusTime.String()
	return cmd
}

// versusArgs compares the systems that the arguments name.
func (o *runCommand) versusArgs(cmd *cobra.Command, args []string) error {
	first := run.Words(args[0])
	if len(first) == 0 {
		return app.Usagef("versus %q: want a system, such as local:redis", args[0])
	}
	for _, arg := range args {
		if !isSystem(arg) && exists(arg) {
			return app.Usagef("%[1]s is a path, not a system: give a recording or workload as -w %[1]s, "+
				"a server as 'local:redis --binary PATH', and stored runs to loadgen compare", shell.Word(arg))
		}
	}
	o.versus = args[1:]
	o.most = versusTime
	if o.options.Duration != 0 {
		o.most = o.options.Duration
	}
	if len(o.options.Phases) > 0 || o.options.Requests > 0 {
		return versus.ErrNoTurns
	}
	if o.options.Replays() { // each repetition is the whole recording, from its starting state
		o.options.Duration = 0
		o.runs = compare.MinRuns
	} else {
		o.chooseSlices()
	}
	o.options.System.Target = endpoint.AddScheme(first[0])
	common := o.options
	o.common = &common
	if err := change(&o.options, first[1:]); err != nil {
		return app.Usagef("versus %s: %w", endpoint.RemoveSecrets(args[0], first), err)
	}
	return o.runVersus(cmd)
}

// chooseSlices sets the defaults for comparing systems under a workload, in time slices.
func (o *runCommand) chooseSlices() {
	o.options.Duration = versus.StartLength
	o.runs = compare.MaxRuns
	if o.turns == 0 {
		o.turns = versusTurn
		o.adapts = true
	}
	if o.options.Rate == nil && o.options.Arrival == "" {
		o.options.Rate = new(float64)
	}
	spec, err := compat.Load(cmp.Or(o.options.Workload, workloads.Default))
	if err == nil && o.options.Keys == 0 && spec.Keys > versusKeys && spec.Commands == nil { // commands in a file keep their keys
		o.options.Keys = versusKeys
	}
}
