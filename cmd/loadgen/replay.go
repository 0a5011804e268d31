package main

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/run"
	"slotbench/internal/text/cli"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

const replayExamples = `  # a Twitter cache trace on the built-in server, ten times as fast
  loadgen replay cluster52.sort.zst --speed 10

  # the first million operations as fast as they go, on a running cluster
  loadgen replay cluster52.sort.zst --speed 0 --limit 1000000 \
    --target redis://127.0.0.1:6379

  # the logs of a cluster, three times as much, on the keys that they began with
  loadgen replay dump.rdb node1.log node2.log --amplify 3

  # an oracleGeneral trace has only reads: fill the cache as a client would
  loadgen replay w01.oracleGeneral.zst --fill --speed 100`

func newReplay(p *program) *cobra.Command {
	o := &runCommand{program: p}
	cmd := &cobra.Command{
		Use:   "replay FILE… [SYSTEM]",
		Short: "Replay recorded traffic: recordings, MONITOR logs, cache traces",
		Long: `replay sends the operations of a trace to the nodes that own their keys' slots:
each at its recorded time (--speed times as fast), or as fast as possible.
Latency is measured from an operation's scheduled send time.

FILE is a folder that analyze record made, a MONITOR log, an RDB file or a cache
trace. Files may be compressed (gzip, zstd, lz4, bzip2, xz) or in a folder or a
tar or zip archive; "-" is standard input. Of a backup, the latest RDB or
append-only file of each server counts.

The keys of RDB files are restored first, and MONITOR logs are merged by time.
Each client keeps its order, database, transactions and pipelines, and scripts
run. On an existing server, a replay that writes puts a prefix before its keys,
unless the server is empty and you give --overwrite. The report names what was
changed or left out.

A local system gets a recording's number of nodes, and its settings for
persistence, eviction and encodings, unless --nodes or --server-arg sets them.
If the built-in server lacks a command, the default system is the recorded
product from PATH.

Cache traces are replayed in order, on an empty keyspace:
  twitter  timestamp,key,key_size,value_size,client,op,TTL
  meta     op_time,key,key_size,op,op_count,size,cache_hits,ttl,…; or the older
           key,op,size,op_count,key_size, which has no times: for --speed 0
  oracle   libCacheSim's oracleGeneral (every operation is a GET)

Their values have the recorded sizes. Up to 18 bytes they are decimal numbers,
so that counters work; longer ones are random bytes. The operations of a second
are spread over it at random, or evenly with --arrival constant.`,
		Example: replayExamples,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return app.Usagef("replay wants at least one trace: see loadgen replay --help")
			}
			o.options.Replay.Files = args
			if o.several(cmd.Flags().Changed) && !o.options.Replay.Rereadable() {
				return app.Usagef("several runs read the trace several times, which standard input or a pipe does not allow: use a file")
			}
			o.separateTarget()
			if err := o.applyOwnFlags(cmd.Flags().Changed); err != nil {
				return err
			}
			return o.run(cmd)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	registerSystem(f, &o.options.System)
	registerReplay(f, &o.options.Replay)
	registerTrace(f, &o.options.Replay)
	registerClients(f, &o.options)
	registerMeasurement(f, &o.options)
	registerChanges(f, &o.options)
	o.registerReport(f)
	o.versusOptions.register(f)
	f.Lookup("duration").Usage = "end after this time (default: at the end of the trace)"
	f.Lookup("duration").DefValue = "0s"
	f.Lookup("migrate").Usage = "slots to migrate during the replay (default: none)"
	f.Lookup("migrate").DefValue = "0"
	f.Lookup("arrival").Usage = "how the operations of a second are spread, if the trace has only whole seconds: constant or poisson"
	cli.SetChoices(f, "arrival", workloads.Constant, workloads.Poisson)
	cli.Hide(f, "fill-misses", "reuse")
	return cmd
}

// registerReplay adds the flags of every command that takes recorded traffic.
func registerReplay(f *pflag.FlagSet, o *run.Replay) {
	if workload := f.Lookup("workload"); workload != nil {
		workload.Usage = "a preset's `name` (see loadgen workloads), a YAML file, a recording or a log"
	}
	withZeroDefaults(f, o, func(f *pflag.FlagSet) {
		pointerFlag(f, &o.Speed, (*pflag.FlagSet).Float64Var, "speed", 1, "`factor` by which to speed up recorded traffic; 0: as fast as possible, in a closed loop")
		f.IntVar(&o.Amplify, "amplify", 1, "send every recorded operation this many times, each time with other keys")
		f.StringArrayVar(&o.Scripts, "script", nil, "`file` with Lua that the recording calls; may be repeated")
	})
}

// registerTrace adds the flags that only replay has.
func registerTrace(f *pflag.FlagSet, o *run.Replay) {
	withZeroDefaults(f, o, func(f *pflag.FlagSet) {
		f.Var((*countValue)(&o.Limit), "limit", "replay only this many operations, from the beginning (default: all)")
		f.BoolVar(&o.Fill, "fill", false, "write each key when it is first read, in the recorded size, as a cache does after a miss")
		f.StringVar(&o.Format, "trace-format", replay.Auto, "format of the trace: auto, twitter, meta, oracle (oracleGeneral) or monitor")
		cli.SetChoices(f, "trace-format", replay.Formats()...)
		f.Int64Var(&o.MaxBad, "max-bad", replay.DefaultMaxBad, "end the replay after more unreadable lines than this")
	})
}
