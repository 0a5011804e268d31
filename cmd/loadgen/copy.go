package main

import (
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/connflags"
	"slotbench/internal/app/keycopy"
	"slotbench/internal/app/keycopy/sides"
	"slotbench/internal/base/size"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/targets/redis"
)

// copyOptions holds the flags of the copy command.
type copyOptions struct {
	*program
	slots        []string
	kinds        []string
	maxRate      string
	maxLatency   string
	onConflict   string
	undo         string
	follow       bool
	switches     bool
	switchLimits keycopy.Switch
	format       string
	login        endpoint.Credentials // of each side that has none of its own

	job sides.Job // flags that need no parsing are stored here directly
}

func newCopy(p *program) *cobra.Command {
	o := &copyOptions{program: p}
	cmd := &cobra.Command{
		Use:   "copy SOURCE TARGET",
		Short: "Copy keys to another cluster or server",
		Long: `copy copies the keys of a running cluster or server, of an RDB file or of an
append-only file, to a running cluster or server. Values, types and times to
live arrive as they are, also in a cluster with other nodes, and between Redis
and Valkey. SOURCE may also be a folder or an archive with the backup of a
cluster or a snapshot of Dragonfly, each file of such a backup, or - for
standard input. A repeated copy deletes nothing without --delete.
Each side may have its own --user and --password-file, as in
'redis://old:6379 --password-file old.txt'.

copy changes no key on the source. It overwrites the target's own keys only if
you ask for it: by default it stops at the first one that has another value.
If SOURCE has keys outside database 0, it needs --without databases.

copy logs the keys that it writes. To resume a copy, or to bring the target up
to date, start the same command again in the same folder. It continues the log
if an equal checksum or id shows that SOURCE is the same, or if --log names it,
and then updates the copied keys. It deletes none without --delete: if SOURCE
lacks copied keys, it exits with 1, except with --on-conflict skip. So a nightly
mirror needs --log and --delete. Keep --assume deleted out of regular jobs: with
it, an emptied source empties the target.

With --follow, copy then keeps copying the changes on the source until Ctrl-C,
or until the source is flushed. With --switch, it ends at a moment when clients
may switch to the target, which then has every acknowledged write. The source
stays paused until CLIENT UNPAUSE, unless the copy has left keys behind.

The exit code is 0 only if the target's own answers show that it has every key
that the filters select, that its replicas have them too, and that --verify
found no difference. Otherwise copy says what is wrong or unknown, and exits
with 1. Ctrl-C is the regular end of --follow, but not of --switch.`,
		Example: `  loadgen copy redis://10.0.0.1:6379 redis://10.0.1.1:6379
  loadgen copy dump.rdb 127.0.0.1:6379 --match 'user:*' --dry-run
  loadgen copy redis://old:6379 redis://new:6379 --max-rate 50mb
  loadgen copy dump.rdb redis://new:6379 --log nightly.jsonl --delete
  loadgen copy redis://old:6379 redis://new:6379 --switch
  loadgen copy 'old:6379 --password-file a' 'new:6379 --password-file b'`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case o.undo != "" && len(args) > 1:
				return app.Usagef("copy --undo takes no source; name the target only if its URL has a password or begins with rediss://")
			case o.undo == "" && len(args) < 2:
				return app.Usagef("copy wants a source and a target: see %s --help", cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if connflags.NamesTwoPasswordFiles(cmd.Flags()) {
				return app.Usagef("--password-file is for both sides: put a side's own in quotes with it, as in 'URL --password-file FILE'")
			}
			return o.run(cmd.Context(), args, cmd.Flags().Changed)
		},
	}
	o.register(cmd.Flags())
	return cmd
}

func (o *copyOptions) register(f *pflag.FlagSet) {
	f.SortFlags = false
	f.StringArrayVar(&o.job.Options.Names.Match, "match", nil, "copy only keys that match this `pattern`, as in KEYS, or one of several")
	f.StringArrayVar(&o.job.Options.Names.Exclude, "exclude", nil, "leave out the keys that match this `pattern`; may be repeated")
	f.StringSliceVar(&o.kinds, "type", nil, "copy only keys of these `types`: string, hash, list, set, zset, stream")
	cli.SetChoices(f, "type", "string", "hash", "list", "set", "zset", "stream")
	f.StringSliceVar(&o.slots, "slot", nil, "copy only keys in these `slots`, such as 0-99,200")
	f.StringVar(&o.maxRate, "max-rate", "", "maximum `bytes` to read and write per second, such as 50mb")
	f.StringVar(&o.maxLatency, "max-latency", "auto", "while others use the source, slow down if its p99 latency exceeds this `time`, such as 5ms, or this share of its latency before the copy; auto: only leave most of a busy source's time to its clients; off: never")
	f.StringVar(&o.onConflict, "on-conflict", string(keycopy.Fail), "what to do if the target has a `key` with another value: fail, skip or replace")
	cli.SetChoices(f, "on-conflict", keycopy.Fail, keycopy.Skip, keycopy.Replace)
	f.BoolVar(&o.job.Options.Delete, "delete", false, "delete keys that an earlier copy wrote and that the source no longer has, and let --follow pass on a flush; for a backup, it needs --log")
	f.BoolVar(&o.job.Options.DryRun, "dry-run", false, "read everything, and say what would be copied, but write nothing")
	f.BoolVar(&o.job.Options.Verify, "verify", false, "read the source again after the copy, and compare every copied value and expiry")
	f.BoolVar(&o.follow, "follow", false, "keep copying the changes on the source until Ctrl-C")
	f.BoolVar(&o.switches, "switch", false, "follow changes, then pause the source's writes so that clients can switch to the target")
	f.BoolVar(&o.job.Options.AllowEviction, "allow-eviction", false, "read a nearly full source even if a replication backlog or a huge value may evict keys or make it refuse writes")
	f.DurationVar(&o.switchLimits.MaxLag, "max-lag", time.Second, "with --switch: how far the target may be `behind` when the source's writes are held")
	f.DurationVar(&o.switchLimits.Pause, "max-pause", 10*time.Second, "with --switch: `time` for which the source holds writes while the rest is copied; if keys are left behind, also the time that clients have to switch")
	f.StringSliceVar(&o.job.Options.Without, "without", nil, "`features` of the source that clients do not need on the target: "+
		strings.Join(keycopy.Needs(), ", ")+"; all but databases matter only with --switch")
	cli.SetChoices(f, "without", keycopy.Needs()...)
	f.StringSliceVar(&o.job.Options.Assume, "assume", nil, "`facts` to take for granted: deleted, that keys which a restarted or "+
		"emptied source lacks were deleted on purpose; replicated, that the target's replicas have everything; "+
		"partial, that a backup lacks shards on purpose; room, that the keys fit in a target that hides its memory; "+
		"unchanged, that no client has written to copied keys whose values cannot be checked; "+
		"unswitched, that no client has moved to the target after an earlier --switch")
	f.StringVar(&o.job.Options.Snapshot, "snapshot", "", "`folder` in which to keep every value that copy overwrites or deletes")
	f.StringVar(&o.job.Binary, "binary", "", "server that loads an append-only file (default: redis-server or valkey-server)")
	f.StringVar(&o.undo, "undo", "", "restore the values in this `folder` of a copy with --snapshot")
	f.StringVar(&o.job.Options.Log, "log", "", "`file` in which copy logs what it writes; naming the log of an earlier copy declares that the source is the same (default: copy-SOURCE-TARGET.jsonl, with their first addresses)")
	f.StringVar(&o.format, "format", output.Table, "format of the report on stdout: "+human.Enumerate(sides.Formats, "or"))
	cli.SetChoices(f, "format", sides.Formats...)
	o.progress.register(f)
	connflags.RegisterMap(f, &o.job.Maps, "a cluster")
	connflags.RegisterCredentials(f, &o.login)
	connflags.RegisterTLS(f, &o.job.TLS)
}

// run copies the keys, or puts replaced ones back, and prints the summary.
func (o *copyOptions) run(ctx context.Context, args []string, given func(string) bool) error {
	if err := o.readSides(args, given); err != nil {
		return err
	}
	if err := o.check(given); err != nil {
		return err
	}
	o.job.Watch = o.watch
	o.job.CommandLine = o.shownLine
	summary, err := o.job.Run(ctx)
	if summary == nil {
		return err
	}
	return errors.Join(err, summary.Output().Write(o.stdout, o.format, human.StyleOf(o.stdout)))
}

// readSides parses the source and the target. With --undo, the folder names both,
// unless an argument names the target.
func (o *copyOptions) readSides(args []string, given func(string) bool) (err error) {
	if o.undo == "" {
		last := len(args) - 1
		if err := o.readTarget(args[last]); err != nil {
			return err
		}
		sources := slices.Clone(args[:last])
		if sources[0], o.job.SourceLogin, err = splitSide("source", sources[0], o.login); err != nil {
			return err
		}
		o.job.Source, err = sides.ParseSources(sources)
		return err
	}
	if o.job.Options.Snapshot != "" || given("log") || o.job.Options.Delete {
		return app.Usagef("--undo replaces what a copy has written: --snapshot, --log and --delete do not apply")
	}
	var target string
	if o.job.Source, target, err = sides.Replaced(o.undo); err != nil {
		return err
	}
	if len(args) > 0 {
		target = args[0]
	}
	return o.readTarget(target)
}

// readTarget parses the target, with its own flags.
func (o *copyOptions) readTarget(text string) (err error) {
	if text, o.job.TargetLogin, err = splitSide("target", text, o.login); err == nil {
		o.job.Target, err = sides.ParseTarget(text)
	}
	return err
}

// checkCombination returns an error if flags conflict with each other or with
// the arguments.
func (o *copyOptions) checkCombination(given func(string) bool) error {
	switch {
	case (o.follow || o.switches) && o.job.Source.IsFile():
		return app.Usagef("--follow and --switch require a running source, not a file")
	case (o.follow || o.switches) && o.job.Options.DryRun:
		return app.Usagef("--dry-run cannot be combined with --follow or --switch")
	case !o.switches && (given("max-lag") || given("max-pause")):
		return app.Usagef("--max-lag and --max-pause require --switch")
	case !o.switches && slices.ContainsFunc(o.job.Options.Without, func(what string) bool { return what != keycopy.Databases }):
		return app.Usagef("without --switch, --without takes only %s", keycopy.Databases)
	case o.switches && (o.switchLimits.MaxLag <= 0 || o.switchLimits.Pause < time.Second):
		return app.Usagef("want a --max-lag above 0 and a --max-pause of 1s or more")
	case o.job.Source.URL == o.job.Target:
		return app.Usagef("source and target are the same: %s", endpoint.Redacted(o.job.Target))
	case o.job.TLS != (endpoint.TLS{}) && !redis.IsTLS(o.job.Target) && !redis.IsTLS(o.job.Source.URL):
		return app.Usagef("--tls-… flags need a rediss:// source or target")
	}
	if err := o.login.Check(o.job.Source.URL, o.job.Target); err != nil {
		return app.Usage(err)
	}
	return checkFormat(o.format, sides.Formats...)
}

// check parses and checks the flags. given reports whether the user set a flag.
func (o *copyOptions) check(given func(string) bool) error {
	if err := o.checkCombination(given); err != nil {
		return err
	}
	if _, err := o.job.Maps.Reach(); err != nil {
		return app.Usage(err)
	}
	o.job.Options.OnConflict = keycopy.Conflict(o.onConflict)
	o.job.Options.Follow = o.follow || o.switches
	o.job.Options.Probe = true
	o.job.Options.Progress = new(keycopy.Progress)
	if !o.progress.quiet { // otherwise the report has the warnings
		o.job.Options.Tell = o.say
	}
	if o.switches {
		o.job.Options.Switch = &o.switchLimits
	}
	if err := o.readFilters(); err != nil {
		return err
	}
	if err := o.readLatency(); err != nil {
		return err
	}
	if o.maxRate != "" {
		rate, err := size.PerSecond(o.maxRate)
		if err != nil {
			return app.Usagef("--max-rate %q: %w", o.maxRate, err)
		}
		o.job.Options.MaxRate = int64(math.Ceil(min(rate, size.MaxWhole)))
	}
	if err := o.job.Options.Validate(); err != nil {
		return app.Usagef("--%w", err)
	}
	return nil
}

// readFilters parses --type and --slot.
func (o *copyOptions) readFilters() error {
	for _, name := range o.kinds {
		kind := rdb.ParseKind(strings.ToLower(name))
		if kind == rdb.None {
			return app.Usagef("--type %q: want string, hash, list, set, zset or stream", name)
		}
		o.job.Options.Kinds = append(o.job.Options.Kinds, kind)
	}
	names := &o.job.Options.Names
	names.Match = slices.DeleteFunc(names.Match, func(pattern string) bool { return pattern == "" })
	if len(o.slots) > 0 {
		ranges, err := slot.ParseRanges(strings.Join(o.slots, ","), slot.DefaultCount)
		if err != nil {
			return app.Usagef("--slot: %w", err)
		}
		o.job.Options.Slots = new([slot.DefaultCount]bool)
		for s := range slot.In(ranges) {
			o.job.Options.Slots[s] = true
		}
	}
	return nil
}

// readLatency parses --max-latency.
func (o *copyOptions) readLatency() error {
	o.job.Options.Paced = o.maxLatency == "auto"
	if o.job.Options.Paced || o.maxLatency == "off" {
		return nil
	}
	if share, isShare := strings.CutSuffix(o.maxLatency, "%"); isShare {
		if percent, err := strconv.ParseFloat(share, 64); err == nil && percent >= 100 && percent <= maxLatencyPercent {
			o.job.Options.LatencyFactor = percent / 100
			return nil
		}
	} else if limit, err := time.ParseDuration(o.maxLatency); err == nil && limit > 0 {
		o.job.Options.MaxLatency = limit
		return nil
	}
	return app.Usagef("--max-latency %q: want a time such as 5ms, a share from 100%% such as 150%%, auto or off", o.maxLatency)
}

// maxLatencyPercent is the largest percentage that --max-latency accepts.
const maxLatencyPercent = 100_000
