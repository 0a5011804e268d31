package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/compat"
	"slotbench/internal/base/await"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/cli"
	"slotbench/results"
	"slotbench/results/assess"
)

// compatCommand runs the command line of another program. The flags of run follow
// its "--".
type compatCommand struct {
	runCommand
	translate  func(name string, args []string) (*compat.Translation, error)
	printsOnly bool

	line      *compat.Translation
	testParts []assess.Parts // see partsOfTests
	records   []*results.Record
}

const foreignHelp = `
The server gets the same commands and keys as from the original: the loop is
closed, there is no preload, warm-up or search for the peak, and the keys stay.
An option that loadgen does not support is refused by name. For the options, and
for why the results differ, see "loadgen help coming-from-memtier".

The output is the original's. In a terminal, loadgen's verdict follows. Called
through a link with the original's name, loadgen runs this command.

A line asks before it writes to a database that may hold an application's keys.
-- --allow-data agrees. If the line may change an existing key, it needs
--overwrite too, even for the original's own names, such as memtier-1 and
mylist. It needs neither if loadgen can prove that its own earlier lines have
written all keys.`

// linkName returns the name under which loadgen was called, if it is that of a program
// whose lines it runs. Otherwise it returns "".
func linkName() string {
	if name := filepath.Base(os.Args[0]); compat.IsOriginal(name) {
		return name
	}
	return ""
}

func newMemtier(p *program) *cobra.Command {
	return newForeign(p, &cobra.Command{
		Use:     "memtier [ITS OPTIONS] --",
		Aliases: []string{compat.MemtierProgram},
		Short:   "Run a command line of memtier_benchmark",
		Long: "memtier takes the options of memtier_benchmark, with their meanings and\n" +
			"defaults. The options below are loadgen's own, and follow --.\n" + foreignHelp,
		Example: `  loadgen memtier -s 127.0.0.1 -p 6379 -t 2 -c 25 --ratio 1:10 --test-time 30
  loadgen memtier --ratio 1:1 -d 100 -- --target local:redis --gate 'p99 < 9ms'
  loadgen memtier --command 'HSET __key__ f __data__' --print`,
	}, func(_ string, args []string) (*compat.Translation, error) { return compat.Memtier(args, time.Now()) })
}

func newRedisBenchmark(p *program) *cobra.Command {
	return newForeign(p, &cobra.Command{
		Use:     compat.RedisBenchmark + " [ITS OPTIONS] [COMMAND] --",
		Aliases: []string{compat.ValkeyBenchmark},
		Short:   "Run a command line of redis-benchmark or valkey-benchmark",
		Long: "redis-benchmark takes the options of redis-benchmark and valkey-benchmark, with\n" +
			"their meanings and defaults. The options below are loadgen's own, and follow --.\n" + foreignHelp,
		Example: `  loadgen redis-benchmark -h 127.0.0.1 -p 6379 -t set,get -r 100000 -P 16 -q
  loadgen redis-benchmark -r 10000 lpush mylist __rand_int__ -- --allow-data
  loadgen redis-benchmark -p 6379 -- --vs 127.0.0.1:6380 --format markdown
  loadgen valkey-benchmark -t set --rps 20000 --duration 10 --print`,
	}, func(name string, args []string) (*compat.Translation, error) {
		return compat.Benchmark(name, args, os.Stdin, time.Now())
	})
}

func newForeign(p *program, cmd *cobra.Command, translate func(string, []string) (*compat.Translation, error)) *cobra.Command {
	o := &compatCommand{runCommand: runCommand{program: p}, translate: translate}
	cmd.DisableFlagParsing = true
	cmd.RunE = o.runLine
	f := cmd.Flags()
	f.SortFlags = false
	f.BoolVar(&o.printsOnly, "print", false, "run nothing, and print the same as workload files and lines of loadgen run")
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	o.register(own)
	own.Lookup("overwrite").Usage = "let the line change existing keys with its names, such as memtier-1 and mylist, and what its scripts and functions may write"
	own.Lookup("target").Usage = "`system` to measure in place of the line's server, such as local:redis"
	own.Lookup("target").DefValue = ""
	cli.SetDefault(own, "nodes", "1, or 3 for a line in cluster mode")
	cli.SetDefault(own, "migrate", "0")
	cli.SetDefault(own, "timeout", compat.Patience)
	cli.SetDefault(own, "connect-timeout", compat.Patience)
	cli.SetDefault(own, "files", "only for a single run")
	cli.Hide(own, setByLine...)
	own.VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains(describedByLine, flag.Name) {
			f.AddFlag(flag)
		}
	})
	return cmd
}

// setByLine holds the flags of run that override a part of the line. The help leaves
// them out, since the line has its own options and defaults for them.
var setByLine = []string{
	"keys", "value-size", "seed", "rate", "arrival", "wait-time", "connections", "pipeline", "threads", "duration", "requests", "warmup", "reconnect-every",
}

// describedByLine holds the flags of run that contradict another program's line.
var describedByLine = []string{"workload", "command", "command-weight", "command-clients", "preload", "ratio", "popularity", "ttl", "slot", "fill-misses", "keep", "reuse"}

func (o *compatCommand) runLine(cmd *cobra.Command, args []string) error {
	theirs, ours := compat.Split(args, describesSystem)
	for _, own := range []string{"--print", "--help", "--help-all"} { // the originals have no use for these
		if slices.Contains(theirs, own) {
			theirs = slices.DeleteFunc(slices.Clone(theirs), func(word string) bool { return word == own })
			ours = append([]string{own}, ours...)
		}
	}
	if slices.Equal(theirs, []string{"-h"}) {
		theirs, ours = nil, []string{"--help"}
	}
	f := cmd.Flags()
	if err := f.Parse(ours); err != nil {
		return cmd.FlagErrorFunc()(cmd, err)
	}
	if f.Changed("help") || f.Changed("help-all") {
		return cmd.Help()
	}
	rest, err := oneTarget(cmd, f.Args())
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return app.Usagef("%.40q after -- is not a flag of loadgen", rest[0])
	}
	o.separateTarget()
	if o.line, err = o.translate(cmd.CalledAs(), theirs); err != nil {
		return app.Usagef("%s: %w", cmd.Name(), err)
	}
	if o.line.Output.Version {
		_, err := fmt.Fprintln(o.stdout, o.line.Version())
		return err
	}
	if err := o.prepareOutput(f); err != nil {
		return err
	}
	called := []string{os.Args[0], cmd.CalledAs()}
	if linkName() != "" {
		called = called[:1]
	}
	ours = slices.DeleteFunc(slices.Clone(ours), func(word string) bool { return word == "--print" })
	o.options.CommandLine = slices.Concat(called, o.line.Shown, []string{"--"}, ours)
	o.options.NeedsCluster = o.line.Cluster
	o.options.Line = o.line.Line()
	flags, err := o.applyLine(f)
	if err != nil {
		return err
	}
	if err := o.applyOwnFlags(f.Changed); err != nil {
		return err
	}
	for _, n := range o.line.Notices {
		o.progress.Notify(n)
	}
	if o.printsOnly {
		return o.printScript(o.stdout, slices.Concat(flags, ours))
	}
	if o.line.Realtime > 0 {
		o.runner.Progress = &realtimeProgress{Progress: o.runner.Progress, w: o.stderr, every: o.line.Realtime}
	}
	cmd.SetContext(await.Patiently(cmd.Context(), o.options.Client.Timeout))
	return o.explainPassword(o.runAll(cmd))
}

// explainPassword says why a system of --vs wants a password although the line has one. It returns other errors unchanged.
func (o *compatCommand) explainPassword(err error) error {
	if len(o.versus) == 0 || o.line.Server.Password == "" || !endpoint.WantsPassword(err) {
		return err
	}
	return fmt.Errorf("%w. The line's password is sent only to the line's own server: give the other as in --vs 'HOST:PORT --password-file FILE'", err)
}

// applyLine sets the flags that the line stands for, unless the user has given them
// after "--". It returns them as words, without a password.
func (o *compatCommand) applyLine(f *pflag.FlagSet) (words []string, err error) {
	server := o.line.Server
	switch {
	case f.Changed("target") && server.Named:
		return nil, app.Usagef("the line names a server, and --target another: leave one out, or compare them with --vs")
	case server.TLS && server.Socket != "":
		return nil, app.Usagef("--tls is not supported on a unix socket")
	case f.Changed("target") && (server.Password != "" || server.TLS || server.Database != 0):
		return nil, app.Usagef("the line has a password, TLS or a database for its own server: with --target, put these into that address")
	case !f.Changed("target"):
		words = []string{"--target", server.URL(false)}
	}
	if o.line.Threads > 0 && !f.Changed("driver") && !f.Changed("threads") {
		words = append(words, "--threads", strconv.Itoa(o.line.Threads))
	}
	flags := o.line.Flags
	if !f.Changed("driver") { // a client library keeps its own limits
		flags = slices.Concat(o.line.Waits(), flags)
	}
	for len(flags) > 0 {
		flag, length := f.Lookup(strings.TrimPrefix(flags[0], "--")), 2
		if flag.NoOptDefVal != "" {
			length = 1
		}
		if !flag.Changed {
			words = append(words, flags[:length]...)
		}
		flags = flags[length:]
	}
	existing := !f.Changed("target") || o.options.System.Attached()
	if existing && !o.line.Cluster && !f.Changed("address-only") {
		words = append(words, "--address-only")
	}
	addressed := !f.Changed("target")
	if err := f.Parse(words); err != nil {
		return nil, app.Usage(cli.FlagError(f, err))
	}
	if addressed {
		o.options.System.Target = server.URL(true)
	}
	return words, nil
}

// foreignHint returns our spelling if an unknown flag of a command that sends a load
// is an option of another program. Otherwise it returns "".
func foreignHint(cmd *cobra.Command, err error) string {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok || cmd.Flags().Lookup("pipeline") == nil || (unknown.GetSpecifiedName() == "csv" && !cmd.DisableFlagParsing) {
		return ""
	}
	name := "--" + unknown.GetSpecifiedName()
	if letters := unknown.GetSpecifiedShortnames(); letters != "" {
		name = "-" + letters
	}
	hint := compat.Hint(name)
	if hint != "" && cmd.DisableFlagParsing {
		return "The options of the other program go before --"
	}
	return hint
}
