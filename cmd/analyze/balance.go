package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/size"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/cli"
	"slotbench/targets"
	"slotbench/targets/admin"
)

const balanceExamples = `  # what would balance the memory of this cluster, and at what cost?
  analyze balance redis://10.0.0.1:6379

  # the same with exact sizes, read as a replica reads them
  analyze balance redis://10.0.0.1:6379 --replication

  # one node is hot: even out the operations of the next ten seconds
  analyze balance redis://10.0.0.1:6379 --by ops

  # move the slots, at most 50 MB a second
  analyze balance redis://10.0.0.1:6379 --apply --max-rate 50mb

  # keep the cluster balanced, on weekend nights; first see what that would do
  analyze balance redis://10.0.0.1:6379 --apply --every 10m \
    --window 'Sat,Sun 02:00-05:00 Europe/Berlin' --when 'max/mean > 1.15' \
    --dry-run`

const balanceLong = `balance evens out the memory of a running cluster: it finds out how many bytes,
keys and operations each slot has, and decides which slots to move, as analyze
plan does. It reports these moves and their effect. With --apply it executes
them.

The servers report the sizes of their slots (CLUSTER SLOT-STATS with
memory-bytes). Where they do not, balance measures every key. If the sizes
contradict a node's own memory statistics (INFO), nothing moves. --replication
reads every element of every key, at the price of an RDB file of every primary.

--by ops counts the requests for --count-for. Dragonfly counts them by slot. On
other servers, and with --monitor, balance reads the commands (MONITOR), which
can saturate a busy server. Slots move only if chance cannot explain the gain.

--apply moves slots atomically where the servers can, and otherwise key by key
in short batches. No node takes more than its maxmemory allows, but the new node
of a full cache may evict keys as the others do. Ctrl-C stops without leaving a
slot open. After a crash, start the same command again in the same folder: it
first closes what was left half moved.

On Dragonfly, --apply pushes new cluster configurations, so nothing else may
push one meanwhile. Dragonfly can lose acknowledged writes when slots move, so a
cluster that holds your keys needs --allow-lost-writes.

--plan makes the moves of a plan file instead, under the same limits. It can
fill new nodes and empty old ones. loadgen rehearse writes such a file, and
measures beforehand what the moves will cost. If the file has doubts about its
inputs, balance repeats them, and refuses moves that leave the cluster uneven.

With --window, slots move only at these times. Before a window ends, balance
closes the open slots; the remaining slots move in the next window.

Exit status: 0 if the cluster is balanced, or there is a plan for it; 1 if the
cluster could not be read, no plan within the tolerance was found, or not all of
it could be applied; 2 for an invalid command line, or if --allow-lost-writes is
missing.`

// percentText returns a share as the default of a flag.
func percentText(share float64) string { return fmt.Sprintf("%g%%", 100*share) }

// balanceStrategies maps the values of --strategy to strategies. The value ""
// selects the best one.
var balanceStrategies = map[string]targets.Strategy{"auto": "", "atomic": targets.Atomic, "key-by-key": targets.KeyByKey, "pushed": targets.Pushed}

// balanceOptions holds the flags of analyze balance. They include those flags
// of analyze plan that apply to a running cluster.
type balanceOptions struct {
	planOptions
	strategyName string
	metricsAddr  string
	planFile     string
	limitFlags
	times balanceTimes

	run balance.Options
}

func newBalance(p *program) *cobra.Command {
	o := &balanceOptions{planOptions: planOptions{
		reading: readingOptions{input: "auto", checksum: "auto"},
		plan:    plan.Options{Slots: int(slot.DefaultCount)},
	}}
	cmd := &cobra.Command{
		Use:     "balance URL",
		Short:   "Rebalance a running cluster by memory or requests",
		Long:    balanceLong,
		Example: balanceExamples,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return app.Usagef("balance wants one running cluster, as redis://HOST:PORT (see %s --help)", cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o.run.URL = endpoint.AddScheme(args[0])
			o.run.SampleGiven = cmd.Flags().Changed("sample")
			o.plan.ToleranceGiven = cmd.Flags().Changed("tolerance")
			if err := o.readPlan(cmd.Flags()); err != nil {
				return err
			}
			return p.balance(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.BoolVar(&o.run.Apply, "apply", false, "move the slots")
	f.StringVar(&o.planFile, "plan", "", "make the moves in this `file` of loadgen rehearse or analyze plan --emit plan, instead of choosing them")
	f.BoolVar(&o.run.AcceptDoubts, "accept-doubts", false, "make the moves of --plan even if the file has doubts and they leave the cluster uneven")
	f.BoolVar(&o.run.AllowLostWrites, "allow-lost-writes", false, "move the slots of a Dragonfly cluster that holds your keys, although Dragonfly can lose acknowledged writes to them")
	o.times.add(f)
	f.StringVar(&o.strategyName, "strategy", "auto",
		"how slots move: atomic, key-by-key, pushed (Dragonfly), or auto (the best that the servers support)")
	cli.SetChoices(f, "strategy", slices.Sorted(maps.Keys(balanceStrategies))...)
	f.IntVar(&o.run.AdminOffset, "admin-port-offset", 0, "for Dragonfly whose slots migrate only through admin ports: admin port minus port of a node, such as 10000")
	o.limitFlags.add(f)
	f.StringVar(&o.run.Log, "log", "", "`file` with the audit log of --apply (default: balance-HOST-PORT.jsonl, as in the URL)")
	f.StringVar(&o.metricsAddr, "metrics", "", "serve Prometheus metrics at http://`HOST:PORT`/metrics, such as 127.0.0.1:9100")
	f.StringSliceVar(&o.by, "by", nil, "what to balance: bytes, keys, ops or slots; several are separated by commas (default: bytes; ops with --monitor)")
	cli.SetChoices(f, "by", "bytes", "keys", "ops", "slots")
	f.StringVar(&o.plan.ToleranceText, "tolerance", percentText(balance.DefaultTolerance),
		"how far a node may end above its fair share; if given, slots move to meet it even if many moves gain little")
	f.StringSliceVar(&o.weightTexts, "weights", nil, "weights of all nodes in order, or NODE=WEIGHT,... (default: 1)")
	f.StringVar(&o.pin, "pin", "", "slots that must not move, such as 0-99,200")
	f.StringVar(&o.contiguity, "contiguity", "0", "how much extra data may move to keep slot ranges contiguous")
	o.reading.addMonitor(f)
	o.addCountFor(f)
	o.reading.live.add(f)
	_ = f.MarkHidden("db") // a slot moves with the keys of all databases
	o.output.add(cmd, "nodes", "moves", "plans")
	addDetails(f)
	return cmd
}

// readPlan reads the file of --plan, if that is given.
func (o *balanceOptions) readPlan(flags *pflag.FlagSet) (err error) {
	if o.planFile == "" && o.run.AcceptDoubts {
		return app.Usagef("--accept-doubts is for the doubts of a plan file: add --plan FILE")
	} else if o.planFile == "" {
		return nil
	}
	for _, name := range []string{"by", "tolerance", "weights", "contiguity", "monitor", "count-for", "when", "every"} {
		if flags.Changed(name) {
			return app.Usagef("--%s is for choosing the moves, but --plan gives them: leave one out", name)
		}
	}
	o.run.Plan, err = balance.ReadPlanFile(o.planFile)
	return err
}

// checkFlags parses the flags that do not depend on the cluster.
func (o *balanceOptions) checkFlags() error {
	if !keyset.IsLive(o.run.URL) {
		return app.Usagef("%s: want a running cluster, as redis://HOST:PORT; analyze plan takes files", keyset.Redacted(o.run.URL))
	}
	if u, err := endpoint.Parse(o.run.URL); err != nil {
		return app.Usage(err)
	} else if u.DB != 0 {
		return app.Usagef("the URL names database %d, but a slot moves with its keys in all databases: leave the number out", u.DB)
	}
	f := &faults{}
	var known bool
	if o.run.Strategy, known = balanceStrategies[o.strategyName]; !known {
		f.addf("--strategy %q: want auto, atomic, key-by-key or pushed", o.strategyName)
	}
	o.run.Limits = o.limitFlags.parse(f)
	o.times.check(f)
	if !o.run.Apply && o.run.Log != "" {
		f.addf("--log: only --apply writes a log")
	}
	return f.err()
}

// limitFlags holds the flags that limit how much migrations disturb a cluster.
type limitFlags struct{ maxRate, maxLatency, maxLag, headroom string }

// maxHeadroom is the largest value of --headroom.
const maxHeadroom = 0.9

// unlimited is the value that switches a limit off.
const unlimited = "off"

// byShare is the value of --max-latency that only limits the share of the nodes' time.
const byShare = "auto"

func (b *limitFlags) add(f *pflag.FlagSet) {
	f.StringVar(&b.maxRate, "max-rate", unlimited, "move at most this many `bytes` a second, such as 50mb")
	f.StringVar(&b.maxLatency, "max-latency", byShare,
		"also slow down when the p99 of small requests exceeds this `time`, such as 5ms, or this percentage of the p99 before "+
			"the moves; auto: only keep key-by-key moves to "+percentText(balance.DefaultShare)+" of each node's time; off: full speed")
	f.StringVar(&b.maxLag, "max-lag", fmt.Sprint(balance.DefaultLagBytes/1_000_000, "mb"), "pause while a replica is this many `bytes` behind; off: never")
	f.StringVar(&b.headroom, "headroom", percentText(balance.DefaultHeadroom),
		"how much of a node's maxmemory stays free when it takes slots; off: none, and a node that does not report its "+
			"memory takes slots too")
}

// parse returns the limits that the flags set.
func (b *limitFlags) parse(f *faults) (l admin.BalanceLimits) {
	var err error
	if l.BytesPerSecond, err = parseLimit(b.maxRate); err != nil {
		f.addf("--max-rate %q: %w", b.maxRate, err)
	}
	lag, err := parseLimit(b.maxLag)
	if err != nil {
		f.addf("--max-lag %q: %w", b.maxLag, err)
	}
	l.LagBytes = int64(lag)
	l.AnyRoom = b.headroom == unlimited
	if l.Free, err = parseShare(b.headroom, maxHeadroom); err != nil && !l.AnyRoom {
		f.addf("--headroom %q: %w", b.headroom, err)
	}
	if b.maxLatency == unlimited {
		return l
	}
	l.Share = balance.DefaultShare
	if b.maxLatency == byShare {
		return l
	}
	if strings.HasSuffix(b.maxLatency, "%") {
		l.LatencyFactor, err = parseShare(b.maxLatency, maxLatencyFactor)
	} else {
		l.Latency, err = time.ParseDuration(b.maxLatency)
	}
	if err != nil || l.LatencyFactor == 0 && l.Latency <= 0 || l.LatencyFactor > 0 && l.LatencyFactor < 1 {
		f.addf("--max-latency %q: want a time such as 5ms, a percentage of at least 100%% such as 150%%, auto or off", b.maxLatency)
	}
	return l
}

// If --max-latency is a percentage, it may be at most maxLatencyFactor times
// 100 %.
const maxLatencyFactor = 1000

// parseLimit parses bytes, or bytes a second. "off" gives 0.
func parseLimit(text string) (float64, error) {
	if text == unlimited {
		return 0, nil
	}
	bytes, err := size.PerSecond(text)
	if err != nil {
		return 0, fmt.Errorf("%w, or %s", size.ErrForm, unlimited)
	}
	return bytes, nil
}

// balanceTimes holds the flags that decide when slots move.
type balanceTimes struct {
	every   time.Duration
	windows []string
	when    string
	dryRun  bool

	agenda    rebalance.Agenda
	condition rebalance.Condition
}

// defaultWhen is the default of --when if --every is set. Without such a
// condition, slots would move whenever a few keys are written.
const defaultWhen = "max/mean > 1.05"

// minEvery is the smallest value of --every.
const minEvery = time.Second

func (b *balanceTimes) add(f *pflag.FlagSet) {
	f.BoolVar(&b.dryRun, "dry-run", false, "move nothing, and say what --apply would do in the next window")
	f.DurationVar(&b.every, "every", 0, "keep running until Ctrl-C, and check the cluster again after this `time`, such as 10m")
	f.StringArrayVar(&b.windows, "window", nil,
		"when slots may move, such as 'Sat,Sun 02:00-05:00 Europe/Berlin'; may be repeated")
	f.StringVar(&b.when, "when", "", "how uneven the cluster must be for slots to move (default with --every: '"+defaultWhen+"')")
}

// check parses the flags.
func (b *balanceTimes) check(f *faults) {
	if b.every < 0 || b.every > 0 && b.every < minEvery {
		f.addf("--every %s: want %s or more, such as 10m", b.every, minEvery)
	}
	b.agenda = rebalance.Agenda{Every: b.every, Windows: parseWindows(f, b.windows)}
	if b.when == "" && b.every > 0 {
		b.when = defaultWhen
	}
	if b.when == "" {
		return
	}
	var err error
	if b.condition, err = rebalance.ParseCondition(b.when); err != nil {
		f.addf("--when %q: %w", b.when, err)
	}
}

// balance balances a cluster as the flags say.
func (p *program) balance(ctx context.Context, o *balanceOptions) (err error) {
	if err := o.checkFlags(); err != nil {
		return err
	}
	if err := o.reading.live.parseAccess(); err != nil {
		return app.Usage(err)
	}
	o.topology = o.run.URL
	o.run.Access = o.reading.live.access
	o.run.Sample = o.reading.live.sample
	o.run.Replication = o.reading.live.replication
	o.run.ReadsRequests = o.reading.monitor > 0 || slices.Contains(o.by, plan.Ops.String())
	o.run.Headroom = o.headroom
	o.run.DryRun = o.times.dryRun
	o.run.Agenda = o.times.agenda
	if o.times.when != "" {
		o.run.When = &o.times.condition
	}
	metrics, err := balance.NewMetrics(o.metricsAddr)
	if err != nil {
		return app.Usagef("--metrics %s: %w", o.metricsAddr, err)
	}
	defer func() { err = errors.Join(err, metrics.Close()) }()
	if addr := metrics.Addr(); addr != "" {
		p.say("metrics: http://" + addr + "/metrics")
	}
	p.needPrimaries(ctx, &o.reading, o.run.URL, "balance")
	return balance.Run(ctx, &o.run, &balanceHost{program: p, flags: o.planOptions, applies: o.run.Apply, hasPlan: o.run.Plan != nil}, metrics)
}
