package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/diff"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/app/analyze/size"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/outfile"
	"slotbench/internal/base/typed"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/internal/text/shell"
	"slotbench/results"
)

const sizeExamples = `  # how many nodes of 13 GB hold these keys, if they grow by 40 %?
  analyze size dump.rdb --node-memory 13gb --growth 40%

  # and 100 million keys like those of a small sample?
  analyze size sample.rdb --node-memory 13gb --keys 100000000

  # do they fit on 6 such nodes? which node size do 3 shards need on Valkey 9?
  analyze size backup/ --node-memory 13gb --nodes 6
  analyze size dump.rdb --nodes 3 --replicas 1 --server valkey-9

  # serve a peak of 300,000 requests a second, spread as in a log
  analyze size dump.rdb monitor.log --node-memory 13gb \
    --rate 300k --node-rate 80k

  # a running cluster; what a node can serve was measured by loadgen capacity
  analyze size redis://127.0.0.1:7000 --monitor 10s --node-memory 13gb \
    --node-rate runs/CAPACITY

  # next year, if it goes on as analyze diff --format json found last week
  analyze size sunday.part --node-memory 13gb --growth week.json --horizon 1y`

var sizeLong = `size finds the smallest number of primaries that hold a keyspace and keep
headroom, with the slots placed as analyze plan would. It says which limit
decides: memory, requests, or a key or hash tag that no number of nodes helps.
It prints every assumption with its flag, and the commands that test the answer.

With --nodes, it says whether that many primaries are enough. If --node-memory
is left out then, it finds the memory that each of them needs.

KEYSPACE is one or more inputs of analyze keys that have sizes. TRAFFIC are the
MONITOR logs of all nodes. Requests count only with --node-rate. Their rate is
that of the logs, unless --rate gives the peak; without logs, all keys are taken
to be requested equally often. A request for several keys counts for each.

"` + shell.Program("analyze") + ` help sizing" has more.

Exit status: 0 if a cluster fits; 1 if none does, or not that of --nodes, or if
an input failed or had bad lines; 2 for an invalid command line.`

// sizeOptions holds the flags of analyze size.
type sizeOptions struct {
	reading     readingOptions
	memory      nodeFlags
	growth      string
	horizon     string
	rate        string
	rateGrowth  string
	nodeRate    string
	rateReserve string
	server      string
	planFile    string
	output      outputFlags

	assumed size.Assumptions
}

// maxReplicas is the largest value of --replicas.
const maxReplicas = 100

// maxGrowth is the largest share that --growth and --rate-growth take.
const maxGrowth = 1000.0

func newSize(p *program) *cobra.Command {
	o := &sizeOptions{}
	cmd := &cobra.Command{
		Use:     "size KEYSPACE... [TRAFFIC...] --node-memory SIZE",
		Short:   "Compute how many nodes a keyspace and its traffic need",
		Long:    sizeLong,
		Example: sizeExamples,
		Args:    requireInput,
	}
	f := cmd.Flags()
	o.reading.readingCommand(cmd, func(found *faults) { o.validate(found, f) },
		func(ctx context.Context, inputs []string) error { return p.size(ctx, o, inputs) })
	f.Lookup("topology").Usage = "for --node: owners of the slots today, as for analyze keys"
	o.memory.add(f)
	f.StringVar(&o.growth, "growth", "0%", "by how much the keys will grow: a `share`, or a file from analyze diff --format json")
	f.Uint64Var(&o.assumed.Growth.Keys, "keys", 0, "take the inputs as a sample, and size for this many keys, such as 100000000")
	f.StringVar(&o.horizon, "horizon", "1y", "`time` for which the growth of that file goes on, such as 90d")
	f.StringVar(&o.nodeRate, "node-rate", "", "`requests` a second that one node serves, such as 80k, or the folder of a loadgen capacity run")
	f.StringVar(&o.rate, "rate", "", "`requests` a second of the whole cluster at its peak today (default: the mean of the logs)")
	f.StringVar(&o.rateGrowth, "rate-growth", "", "`share` by which the requests will grow (default: as the keys)")
	f.StringVar(&o.rateReserve, "rate-headroom", "20%", "`share` of --node-rate to keep free")
	f.IntVar(&o.assumed.MinNodes, "min-nodes", 1, "fewest primaries to propose")
	f.IntVar(&o.assumed.Nodes, "nodes", 0, "ask about this many primaries (shards): do they fit, or how large must they be?")
	f.IntVar(&o.assumed.Replicas, "replicas", 0, "replicas of each primary, for the total of servers and memory")
	f.StringVar(&o.server, "server", "", "`product` on which the keys of RDB files will be, such as redis-8.8 or valkey-9 (default: the one that wrote them)")
	f.StringVar(&o.planFile, "save-plan", "", "`file` for the moves that give a new cluster the slots of the answer, for analyze balance --plan")
	markOutput(f, "save-plan")
	o.output.add(cmd, "sizes", "slots")
	addDetails(f)
	o.reading.addMonitor(f)
	return cmd
}

// assumptionFlags are the flags that decide the answer for a keyset.
var assumptionFlags = []string{
	"node-memory", "nodes", "min-nodes", "headroom", "empty-server", "key-overhead", "server",
	"growth", "keys", "horizon", "node-rate", "rate", "rate-growth", "rate-headroom",
}

func (o *sizeOptions) validate(f *faults, flags *pflag.FlagSet) {
	a := &o.assumed
	o.memory.validate(f, flags, flags.Changed("nodes"))
	if o.memory.node == nil {
		f.addf("want --node-memory, the memory of one node, such as 13GB, or --nodes to find it")
	} else {
		a.Node = *o.memory.node
	}
	a.Overhead = o.memory.overhead
	a.Flags = readingWords(flags)
	a.OwnFlags = flagWords(flags, assumptionFlags)
	f.add(keyset.RefuseRepeats(flags.Args()))
	f.checkRange("--min-nodes", a.MinNodes, 1, size.MaxNodes)
	a.BaseGiven = flags.Changed("empty-server")
	f.checkRange("--replicas", a.Replicas, 0, maxReplicas)
	if flags.Changed("nodes") {
		f.checkRange("--nodes", a.Nodes, 1, size.MaxNodes)
		if flags.Changed("min-nodes") {
			f.addf("--nodes and --min-nodes both say how many primaries there are: give one")
		}
	}
	if flags.Changed("server") {
		a.Server = new(f.server(o.server))
	}
	o.validateGrowth(f, flags)
	o.validateTraffic(f, flags)
	if !flags.Changed("node") {
		f.refuseWithout(flags, "node", "topology")
	}
	o.output.validate(f)
}

func (o *sizeOptions) validateGrowth(f *faults, flags *pflag.FlagSet) {
	switch {
	case !flags.Changed("keys"):
	case o.assumed.Growth.Keys == 0:
		f.addf("--keys 0: want the number of keys to size for, such as 100M")
	case flags.Changed("growth"):
		f.addf("--keys and --growth both say how large the keyspace will be: give one")
	case flags.Changed("node-rate"):
		f.addf("--keys sizes only by memory, since a sample does not show how requests spread: leave out --node-rate")
	}
	if _, err := strconv.ParseFloat(o.growth, 64); err == nil || strings.HasSuffix(o.growth, "%") {
		o.assumed.Growth.Share = f.growth("--growth", o.growth)
		f.refuseWithout(flags, "growth with a file from analyze diff", "horizon")
		return
	}
	horizon, ok := typed.Duration(o.horizon)
	if !ok {
		f.addf("--horizon %q: want a time such as 90d, 26w or 1y", o.horizon)
	}
	text, err := readFileStart(o.growth, maxRunBytes)
	if err != nil {
		f.addf("--growth: want a share such as 40%%, or a file from "+shell.Program("analyze")+" diff --format json: %w", err)
	} else if o.assumed.Growth, err = diff.Extend(text, horizon); err != nil {
		f.addf("--growth %s: %w", o.growth, err)
	}
}

// growth parses the value of a flag that is a growth. It needs the sign of percent,
// since 2 could be 2 %, twice as much, or two times more.
func (f *faults) growth(flag, text string) float64 {
	if !strings.HasSuffix(text, "%") && text != "0" {
		f.addf("%s %q: want percent, such as 40%%", flag, text)
		return 0
	}
	return f.share(flag, text, maxGrowth)
}

func (o *sizeOptions) validateTraffic(f *faults, flags *pflag.FlagSet) {
	if !flags.Changed("node-rate") {
		f.refuseWithout(flags, "node-rate", "rate", "rate-growth", "rate-headroom", "monitor")
		return
	}
	t := &size.Traffic{Growth: o.assumed.Growth.Share, NodeFrom: size.Given, Reserve: f.share("--rate-headroom", o.rateReserve, maxReserve)}
	o.assumed.Traffic = t
	var ok bool
	if t.NodePerSec, ok = parseRequestRate(o.nodeRate); !ok {
		var err error
		if t.NodePerSec, t.NodeFrom, err = capacityOfNode(o.nodeRate); err != nil {
			f.addf("--node-rate %s: %w", o.nodeRate, err)
		}
	}
	if t.PerSec, ok = parseRequestRate(o.rate); !ok && flags.Changed("rate") {
		f.addf("--rate %q: want requests a second, such as 300000 or 300k", o.rate)
	}
	if flags.Changed("rate-growth") {
		t.Growth = f.growth("--rate-growth", o.rateGrowth)
	}
}

// maxRequestRate is the largest rate of requests that a flag takes.
const maxRequestRate = 1e12

// parseRequestRate parses requests a second, such as 80000, 80k or 1.5M/s.
func parseRequestRate(text string) (perSec float64, ok bool) {
	perSec, ok = typed.Number(strings.TrimSuffix(strings.TrimSpace(text), "/s"))
	if !ok || !(perSec >= 1) || perSec > maxRequestRate {
		return 0, false
	}
	return perSec, true
}

// capacityOfNode returns the rate of one node in a run of loadgen capacity, and how
// it was found. path is the run's folder or its file.
func capacityOfNode(path string) (perSec float64, from string, err error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, results.CapacityFile)
	}
	text, err := readFileStart(path, maxRunBytes)
	if err != nil {
		return 0, "", fmt.Errorf("want requests a second, such as 80k, or the folder of a loadgen capacity run: %w", err)
	}
	var c results.Capacity
	if err := json.Unmarshal(text, &c); err != nil || c.Objective == "" || c.Schema > results.CapacitySchema {
		return 0, "", errors.New("not a record of loadgen capacity that this release reads")
	}
	if c.Target.Mode == "standalone" {
		c.Primaries = cmp.Or(c.Primaries, 1)
	}
	switch {
	case c.Partial != "":
		return 0, "", fmt.Errorf("the run did not end (%s): repeat it", human.Clean(c.Partial))
	case !(c.Idle.PerSec >= 1) || math.IsInf(c.Idle.PerSec, 0):
		return 0, "", fmt.Errorf("no rate met %s in this run", human.Clean(c.Objective))
	case c.Primaries < 1:
		return 0, "", fmt.Errorf("the record does not say how many nodes served its %s: divide that by their number", human.Rate(c.Idle.PerSec))
	}
	from = fmt.Sprintf("%s with %s, measured on %s", human.Rate(c.Idle.PerSec), c.Objective, human.Counted(c.Primaries, "node"))
	behind := lists.Find(c.Trials, func(t *results.CapacityTrial) bool { return t.ClientBehind && !t.Passed && !t.During })
	if c.Idle.Disturbed != "" || behind != nil {
		from += "; the load's machine held it back, so a node may serve more"
	} else if c.Idle.LimitedBy != "" {
		from += "; " + human.Clean(c.Idle.LimitedBy) + " limited it, so a node may serve more"
	}
	return c.Idle.PerSec / float64(c.Primaries), from, nil
}

// size reads the inputs, and prints the smallest cluster that fits.
func (p *program) size(ctx context.Context, o *sizeOptions, inputs []string) error {
	o.reading.byLength = true
	o.reading.traffic = o.assumed.Traffic != nil
	if o.assumed.Server != nil {
		today, err := p.readAsToday(ctx, &o.reading, inputs)
		if today == nil {
			return err
		}
		o.assumed.Today = today
	}
	summary, err := p.read(ctx, &o.reading, inputs, keyset.Options{RankTags: keyset.Bytes, As: o.assumed.Server})
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("%w while the inputs were read, so there is no answer", errInterrupted)
	case summary == nil:
		return err
	case summary.Partial:
		return errors.Join(err, errors.New("the inputs were not read to their end, so any answer would be too small"))
	case o.planFile != "" && o.assumed.Covered(summary) != nil:
		return errors.Join(err, fmt.Errorf("--save-plan: %s", o.assumed.Covered(summary)))
	}
	o.assumed.Arguments = lists.Map(inputs, keyset.Redacted)
	placed := p.progress.Watch(live.Step("placing the slots"))
	r, failure := size.New(summary, o.assumed, ctx.Done())
	placed()
	if failure == nil {
		failure = cmp.Or(p.print(o.output, r), p.savePlan(o.planFile, r), r.Err())
	}
	return errors.Join(err, failure)
}

// savePlan writes the file of --save-plan, if that is given and a cluster fits.
func (p *program) savePlan(path string, r *size.Report) error {
	if path == "" {
		return nil
	}
	plan := r.Plan()
	if plan == nil {
		return nil
	}
	plan.Doubts = report.Doubts(r.Notices)
	if err := outfile.Replace(path, 0o644, plan.Write); err != nil {
		return fmt.Errorf("--save-plan: %w", err)
	}
	return nil
}

// readAsToday reads the inputs with the sizes on the server that wrote them, to compare
// those of --server with them. Only RDB files tell enough about each key for that.
func (p *program) readAsToday(ctx context.Context, o *readingOptions, inputs []string) (*keyset.Summary, error) {
	want := errors.New("--server: want RDB files, which are read twice; BGSAVE makes one of a running server")
	for _, name := range inputs {
		info, err := os.Stat(name)
		if name == "-" || keyset.IsLive(name) || (err == nil && !info.IsDir() && !info.Mode().IsRegular()) {
			return nil, app.Usage(want)
		}
	}
	quiet := &program{stderr: io.Discard, progress: p.progress, taken: p.taken} // the second reading says the same
	s, err := quiet.read(ctx, o, inputs, keyset.Options{VisitPart: func(*partfile.File) error { return want }})
	switch {
	case s == nil || s.Partial:
		return nil, cmp.Or(err, errors.New("the inputs were not read to their end"))
	case slices.ContainsFunc(s.Inputs, func(in keyset.Note) bool {
		return in.Format != keyset.RDB && in.Format != keyset.AOF && in.Format != keyset.Monitor
	}),
		!s.HasModelledMemory():
		return nil, want
	}
	return s, nil
}
