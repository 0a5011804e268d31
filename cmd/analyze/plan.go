package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app/analyze/keys"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/cli"
)

const planExamples = `  # which slots to move to balance the bytes of 12 nodes, and at what cost?
  analyze plan keys.csv --nodes 12

  # with a thirteenth node; without the nodes 0 and 5; with two larger nodes
  analyze plan keys.csv --nodes 12 --add 1
  analyze plan keys.csv --nodes 12 --remove 0,5
  analyze plan keys.csv --nodes 4 --weights 1,1,2,2

  # a running cluster, read as a replica reads it; the same from all its dumps
  analyze plan redis://10.0.0.1:6379 --replication
  analyze plan dump-*.rdb --topology redis://10.0.0.1:6379 \
    --emit redis-cli > plan.sh

  # even out the operations of the next ten seconds
  analyze plan redis://10.0.0.1:6379 --monitor 10s

  # remove one node; give another twice the share of the others
  analyze plan redis://10.0.0.1:6379 --remove 10.0.0.5:6379 \
    --weights 10.0.0.2:6379=2

  # bytes and operations at once, within 2 %, on weekday nights at 50 MB/s
  analyze plan keys.csv --nodes 12 --by bytes,ops --tolerance 2% \
      --rate 50MB/s --window 'Mon-Fri 02:00-05:00 Europe/Berlin'

  # a script that executes the plan, and a plan file for loadgen
  analyze plan keys.csv --nodes 3 --emit redis-cli \
      --addrs 10.0.0.1:6379,10.0.0.2:6379,10.0.0.3:6379 > plan.sh
  analyze plan keys.csv --nodes 3 --emit plan > plan.json

  # how many nodes should there be?
  analyze plan keys.csv --nodes 12 --what-if 3..24`

const planLong = `plan reports which slots should move to which node, the cost of moving them, and
the lowest cost of any plan. INPUT is as for analyze keys; a running cluster, or
the RDB files of all its primaries, also give the topology. Without one, three
equal nodes are assumed. Nodes are numbered in the order of their slots,
and every plan shows addresses and ids next to the numbers. While a slot is open
(half moved), there is no plan; the message says how to close the slot.

The plan is the cheapest that was found to bring every node within --tolerance
of its fair share, which follows from its weight. If nodes join or leave, it
begins with equal shares of the slots, in few ranges, so that future keys spread
evenly too. For comparison, the report shows
  - a lower bound that no such plan can beat;
  - the best balance that any distribution of whole slots can reach, with the
    slot and the hash tag that limit it;
  - the result of --cluster rebalance in redis-cli and valkey-cli, which looks
    only at the number of slots. If that is more even than the tolerance
    demands, the plan aims for the same.

--by selects what is balanced: bytes, keys, ops, slots, or several with commas;
count is that rule itself. The cost is in bytes if the input has
them, otherwise in keys. A plan by recorded requests is made from two thirds of
them, and scored on the rest; if its gain is within the noise, no slot moves.

loadgen rehearse measures how long a resharding takes, and what clients notice.

--emit prints only a file or script that executes the plan:
  plan              a plan file for loadgen
  redis-cli         a script with SETSLOT and MIGRATE, key by key; works
                    everywhere
  migrateslots      a script with CLUSTER MIGRATESLOTS (Valkey 9)
  migration-import  a script with CLUSTER MIGRATION IMPORT (Redis 8.4)
  dflycluster       a script with DFLYCLUSTER CONFIG (Dragonfly)
The first lines of a script say what it needs, such as credentials. It asks
every node before it changes anything, leaves no slot open if it can avoid that,
and can be run again. Dragonfly can lose acknowledged writes when slots move. If
it holds your keys, run its script as sh plan.sh --allow-lost-writes.

Exit status: 0 if there is a plan; 1 if an input failed or lacks a node, or if
no plan within the tolerance was found (the best one is printed); 2 for an
invalid command line.`

// planOptions holds the flags of analyze plan.
type planOptions struct {
	removeNames []string // --remove: nodes by number, address or id
	weightTexts []string // --weights: a number each, or NODE=WEIGHT
	by          []string
	contiguity  string
	pin         string
	topology    string
	rate        string
	runFile     string
	windows     []string
	start       string
	emit        string
	whatIf      string
	output      outputFlags
	reading     readingOptions
	since       []string
	countFor    time.Duration

	plan        plan.Options
	inFiles     *backupfiles.Inventory // nil unless it knows the nodes
	lacksNodes  bool                   // the inputs do, so the figures of the plan are unknown
	whatIfNodes [2]int                 // the smallest and the largest number of nodes for --what-if
}

func newPlan(p *program) *cobra.Command {
	o := &planOptions{reading: readingOptions{wholeSlots: true}}
	cmd := &cobra.Command{
		Use:     "plan INPUT...",
		Short:   "Plan the cheapest slot migration that balances a cluster",
		Long:    planLong,
		Example: planExamples,
		Args:    requireInput,
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.topology == "" && !cmd.Flags().Changed("nodes") && !cmd.Flags().Changed("slots") {
				o.topology = topologyOf(args)
			}
			if err := o.readTopology(cmd.Context(), cmd.Flags().Changed("nodes")); err != nil {
				return err
			}
			if err := p.findNodes(cmd.Context(), o, args, cmd.Flags().Changed("nodes") || cmd.Flags().Changed("slots")); err != nil {
				return err
			}
			if err := plan.RefuseEmulated(cmd.Context(), o.topology, o.reading.live.access, o.plan.Current); err != nil {
				if o.emit != "" {
					return err
				}
				fmt.Fprintln(p.stderr, "analyze: warning: the plan cannot be carried out:", err) // it still shows what a cluster would hold
			}
			if err := o.validate(args, time.Now()); err != nil {
				return err
			}
			if err := p.refuseOpen(cmd.Context(), o); err != nil {
				return err
			}
			if keyset.IsLive(o.topology) && o.plan.Current != nil {
				o.plan.RoundTrip = inspect.Cluster{URL: o.topology, Access: o.reading.live.access}.RoundTrip(cmd.Context(), o.plan.Current)
			}
			return p.plan(cmd.Context(), o, args)
		},
	}
	f := cmd.Flags()
	f.IntVar(&o.plan.Nodes, "nodes", 3, "number of nodes, with the slots divided evenly")
	f.StringVar(&o.topology, "topology", "",
		"the present cluster: a file as for analyze keys, or a redis:// URL; primaries without slots are given slots too")
	f.IntVar(&o.plan.Add, "add", 0, "number of nodes to add")
	f.StringSliceVar(&o.removeNames, "remove", nil, "nodes to remove, by number (from 0), address or id")
	f.StringSliceVar(&o.weightTexts, "weights", nil,
		"weights of all nodes in order, added nodes last; or NODE=WEIGHT,... (default: 1)")
	f.IntVar(&o.plan.Slots, "slots", int(slot.DefaultCount), "number of slots, a power of two from 1024 to 32768")
	f.StringSliceVar(&o.by, "by", nil,
		"what to balance: bytes, keys, ops, slots or count (as --cluster rebalance does); several are separated by commas (default: bytes "+
			"if the input has them, else keys; ops with --monitor)")
	cli.SetChoices(f, "by", "bytes", "keys", "ops", "slots", "count")
	f.StringVar(&o.plan.ToleranceText, "tolerance", "1%", "how far a node may end above its fair share")
	f.StringVar(&o.contiguity, "contiguity", "0.5%", "how much extra data may move to keep slot ranges contiguous")
	f.StringVar(&o.pin, "pin", "", "slots that must not move, such as 0-99,200")
	f.StringSliceVar(&o.plan.Addrs, "addrs", nil,
		"HOST:PORT of every node in order, added nodes last (with --topology, only of the added ones); scripts need them")
	f.StringSliceVar(&o.plan.IDs, "ids", nil, "ids of the nodes in order (default: scripts ask the nodes)")
	f.StringVar(&o.rate, "rate", "", "how fast slots move, such as 50MB/s or 20000keys/s; adds a schedule to the plan")
	f.StringVar(&o.runFile, "run", "", "take the rate from the migrations of a loadgen run (its run.json)")
	f.StringArrayVar(&o.windows, "window", nil,
		"when slots may move, such as 'Mon-Fri 02:00-05:00 Europe/Berlin'; may be repeated")
	f.StringVar(&o.start, "start", "", "start of the schedule, such as 2026-01-31T02:00:00Z (default: now)")
	f.StringVar(&o.emit, "emit", "",
		"print only a script or file that executes the plan: "+strings.Join(rebalance.EmitNames(), ", "))
	cli.SetChoices(f, "emit", rebalance.EmitNames()...)
	f.StringVar(&o.whatIf, "what-if", "", "compare clusters of different sizes, such as 3..24 nodes")
	o.output.add(cmd, "nodes", "moves", "plans", "schedule")
	addDetails(f)
	o.reading.add(f)
	o.reading.addMonitor(f)
	o.addCountFor(f)
	addSince(f, &o.since)
	return cmd
}

// plan reads the inputs, searches for a plan, and prints it.
func (p *program) plan(ctx context.Context, o *planOptions, inputs []string) error {
	summary, err := p.readForPlan(ctx, o, inputs, keyset.Options{})
	if summary == nil {
		return err
	}
	onlyCounts := o.plan.ByCount && o.emit != "" && o.output.folder == "" // such a script rests on no key
	lacking := o.plan.CheckCoverage(summary)
	if lacking != nil && !onlyCounts {
		return errors.Join(err, lacking)
	}
	o.lacksNodes = lacking != nil
	if o.plan.Current == nil {
		p.noteAssumed(o.plan.Nodes)
		if o.inFiles != nil {
			p.described = append(p.described, keys.ActualOf(summary, o.inFiles.Owners(), o.inFiles.SlotsGuessed()).String())
		}
	}
	o.plan.Stop = ctx.Done()
	searched := p.progress.Watch(plan.Searching)
	if o.whatIf != "" {
		sizes, failure := plan.WhatIf(ctx, &o.plan, summary, o.whatIfNodes[0], o.whatIfNodes[1])
		searched()
		if failure == nil {
			failure = cmp.Or(p.print(o.output, sizes), context.Cause(ctx))
		}
		return errors.Join(err, failure)
	}
	report, failure := plan.New(&o.plan, summary)
	searched()
	if failure != nil {
		return errors.Join(err, failure)
	}
	if failure := p.printPlan(o, report); failure != nil {
		return errors.Join(err, failure)
	}
	if report.Stopped {
		err = errors.Join(err, context.Cause(ctx))
	}
	return errors.Join(err, report.ToleranceError(&o.plan))
}

// addCountFor adds the flag --count-for.
func (o *planOptions) addCountFor(f *pflag.FlagSet) {
	f.DurationVar(&o.countFor, "count-for", keyset.DefaultCountFor,
		"with --by ops, how long to count the requests of a running cluster: by MONITOR, which can saturate a busy server, or else by the servers' slot statistics")
}

// counting returns the value of keyset.Options.CountFor.
func (o *planOptions) counting(inputs []string) time.Duration {
	if !o.plan.CountsRequests(inputs, o.reading.monitor) {
		return 0
	}
	return o.countFor
}

// readForPlan reads the inputs. It returns no summary if there is nothing to
// plan with. If it returns a summary and an error, not everything was read.
func (p *program) readForPlan(ctx context.Context, o *planOptions, inputs []string, own keyset.Options) (*keyset.Summary, error) {
	own.ClusterMode = (o.inFiles != nil && o.inFiles.SavedByCluster()) || (o.topology != "" && o.plan.Nodes > 1)
	own.Owners = o.plan.Current
	own.Since = o.since
	own.RankTags = o.plan.RankTags()
	own.SplitOps = slices.Contains(o.plan.Measures, plan.Ops)
	own.CountFor = o.counting(inputs)
	summary, err := p.read(ctx, &o.reading, inputs, own)
	if summary == nil || (err != nil && summary.Keys == 0) || errors.Is(err, keyset.ErrNotCounted) {
		return nil, err
	}
	if own.CountFor > 0 && !summary.HasOps && ctx.Err() != nil {
		return nil, fmt.Errorf("%w before any request was counted, so there is no plan", errInterrupted)
	}
	o.plan.LacksReads = p.notices.Has(tap.ReadsMissing)
	if missing := o.plan.CheckMeasures(summary); missing != nil {
		return nil, errors.Join(err, missing)
	}
	return summary, err
}

func (p *program) printPlan(o *planOptions, r *plan.Report) error {
	if o.emit == "" {
		return p.print(o.output, r)
	}
	var text strings.Builder
	if err := r.Emit(&text, o.emit, report.Doubts(p.notices)...); err != nil {
		return err
	}
	if err := o.output.save(p.complete(r)); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	p.sayNotices(r.Notices...)
	for _, sentence := range r.Headline() {
		if !o.lacksNodes {
			fmt.Fprintln(p.stderr, "analyze:", sentence.Text)
		}
	}
	if _, err := io.WriteString(p.stdout, text.String()); err != nil {
		return fmt.Errorf("write the plan: %w", err)
	}
	return nil
}
