package main

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// replayOptions holds the flags for replaying a trace. Without trace files,
// nothing is replayed. A zero value means the default.
type replayOptions struct {
	traces      []string
	traceFormat string
	speed       *float64
	amplify     int
	limit       int64
	maxBad      int64
	fill        bool
}

func (o *replayOptions) registerReplay(f *pflag.FlagSet) {
	withZeroDefaults(f, o, func(f *pflag.FlagSet) {
		pointerFlag(f, &o.speed, (*pflag.FlagSet).Float64Var, "speed", 1, "`factor` by which to speed up the trace; 0: as fast as possible, in a closed loop")
		f.IntVar(&o.amplify, "amplify", 1, "send every operation this many times, each time with other keys: copy 2 of user:{7} is user:{2~7}, copy 2 of page is 2~page")
		f.Var((*countValue)(&o.limit), "limit", "replay only this many operations, from the beginning (default: all)")
		f.BoolVar(&o.fill, "fill", false, "write each key when it is first read, in the recorded size, as a cache does after a miss")
		f.StringVar(&o.traceFormat, "trace-format", replay.Auto, "format of the trace: auto, twitter, meta, oracle (oracleGeneral) or monitor")
		f.Int64Var(&o.maxBad, "max-bad", replay.DefaultMaxBad, "end the replay after more unreadable lines than this")
	})
}

const replayExamples = `  # a Twitter cache trace on a reference cluster, ten times as fast
  loadgen replay cluster52.sort.zst --speed 10

  # the first million operations as fast as they go, on a running cluster
  loadgen replay cluster52.sort.zst --speed 0 --limit 1000000 \
    --target redis://127.0.0.1:6379

  # record what clients do, and send three times as much
  redis-cli monitor > monitor.log
  loadgen replay monitor.log --amplify 3

  # an oracleGeneral trace has only reads: fill the cache as a client would
  loadgen replay w01.oracleGeneral.zst --fill --speed 100`

func newReplay(p *program) *cobra.Command {
	o := &runCommand{program: p}
	cmd := &cobra.Command{
		Use:   "replay FILE…",
		Short: "Replay recorded traffic: cache traces, MONITOR logs",
		Long: `replay sends the operations of a trace to the nodes that own their keys' slots:
each at its recorded time (--speed times as fast), or as fast as possible.
Response times count from when an operation was due.

replay recognises the format by name and content. Several files, or those of a
tar or zip archive, are replayed in order. They may be compressed (gzip, zstd,
lz4, bzip2); "-" is standard input:
  twitter  timestamp,key,key_size,value_size,client,op,TTL
  meta     op_time,key,key_size,op,op_count,size,cache_hits,ttl,…; or the older
           key,op,size,op_count,key_size, which has no times: for --speed 0
  oracle   libCacheSim's oracleGeneral (every operation is a GET)
  monitor  output of redis-cli monitor; arguments are sent as recorded

Values have the recorded sizes. Up to 18 bytes they are decimal numbers, so that
counters work; longer ones are random bytes. Misses do not count as errors. If
the trace has only whole seconds, the operations of a second are spread over it
at random, or evenly with --arrival constant. Operations on one key keep their
order. Commands that cannot be replayed (blocking commands, pub/sub, MULTI and
EXEC, administration) are counted by kind. The replay begins with an empty
target and without a warm-up.`,
		Example: replayExamples,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return misusef("replay wants at least one trace: see loadgen replay --help")
			}
			o.traces = args
			if o.several(cmd.Flags().Changed) && slices.ContainsFunc(args, func(name string) bool { return !replay.Rereadable(name) }) {
				return misusef("several runs read the trace several times, which standard input or a pipe does not allow: use a file")
			}
			return o.run(cmd)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	o.targetOptions.register(f)
	o.registerReplay(f)
	o.registerClients(f)
	o.registerMeasurement(f)
	o.registerChanges(f)
	o.registerReport(f)
	o.versusOptions.register(f)
	f.Lookup("duration").Usage = "end after this time (default: at the end of the trace)"
	f.Lookup("duration").DefValue = "0s"
	f.Lookup("migrate").Usage = "slots to migrate during the replay; requires --duration (default: none)"
	f.Lookup("migrate").DefValue = "0"
	return cmd
}

// loadSpec loads the workload that --workload names. If the run replays a
// trace, it uses a placeholder instead, whose requests are never sent. The user
// can name a trace with --trace or with --workload.
func (s *setup) loadSpec() (err error) {
	s.workload = cmp.Or(s.workload, workloads.Default)
	if len(s.traces) == 0 && !slices.Contains(workloads.Names(), s.workload) && !isYAML(s.workload) && replay.Recognised(s.workload) {
		s.traces = []string{s.workload}
	}
	if len(s.traces) == 0 {
		if s.spec, err = workloads.Load(s.workload); err != nil {
			return usageError{err}
		}
		return nil
	}
	name := filepath.Base(s.traces[0])
	if s.traces[0] == "-" {
		name = "stdin"
	}
	s.spec = &workloads.Spec{
		Name: "replay-" + name, Keys: 1, StartEmpty: true,
		Families:   []workloads.Family{{Name: "trace", Key: "trace:%d"}},
		Operations: []workloads.Mix{{Command: "GET"}},
	}
	return nil
}

func isYAML(name string) bool {
	return strings.HasSuffix(name, ".yaml") || strings.HasSuffix(name, ".yml")
}

// setReplay makes the plan replay a trace, if the user gave one.
func (s *setup) setReplay() error {
	if len(s.traces) == 0 {
		return nil
	}
	c := &s.plan.Config
	c.Duration = s.duration
	options := s.trace()
	switch {
	case s.keys != 0 || s.valueSize != "" || s.ratio != "" || s.slot != nil || s.rate != nil || s.warmup != nil || s.requests != 0 || len(s.phases) > 0:
		return misusef("--keys, --value-size, --ratio, --slot, --rate, --warmup, --requests and --phase do not apply to a trace, which determines what is sent and when: leave them out")
	case s.maxBad < 0:
		return misusef("--max-bad %d: want 1 or more", s.maxBad)
	case s.arrival == string(workloads.Closed):
		return misusef("--arrival closed: for a trace, use --speed 0 instead")
	case s.attached() && !s.keep && slices.ContainsFunc(s.traces, func(name string) bool { return !replay.Rereadable(name) }):
		return misusef("a trace on standard input or a pipe can't be read again to remove its keys: use a file, or --keep")
	case valueOr(s.migrate, 0) > 0 && c.Duration == 0:
		return misusef("--migrate %d: the length of the trace is unknown before its end; add --duration, and slots migrate halfway through", *s.migrate)
	}
	if err := options.Validate(); err != nil {
		return usageError{err}
	}
	if err := options.Check(); err != nil {
		return usageError{err}
	}
	c.Replays, c.Requests, c.Phases, c.Rate = true, 0, nil, 1
	c.Arrival = cmp.Or(workloads.Arrival(s.arrival), workloads.Poisson)
	if options.Speed == 0 {
		c.Rate, c.Arrival = 0, workloads.Closed
	}
	return nil
}

// trace returns the options for replaying the trace.
func (o *runOptions) trace() replay.Options {
	return replay.Options{
		Files: o.traces, Stdin: os.Stdin, Format: cmp.Or(o.traceFormat, replay.Auto), Speed: valueOr(o.speed, 1), Amplify: cmp.Or(o.amplify, 1), Limit: o.limit,
		MaxBad: cmp.Or(o.maxBad, replay.DefaultMaxBad), Fill: o.fill, Even: o.arrival == string(workloads.Constant), Seed: valueOr(o.seed, defaultSeed),
	}
}
