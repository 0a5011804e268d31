package main

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/connflags"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/rehearse"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/size"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/output"
	"slotbench/targets/products"
)

const rehearseLong = `rehearse predicts what it will cost to add or remove nodes of your cluster: how
much moves, how long that takes, what happens to p99, and which key causes the
longest pause. It ends with the command that carries out the plan.

SOURCE is a running cluster, its RDB files or summary files, and may include
MONITOR logs. rehearse only reads it. It plans the moves, starts a cluster on
this machine with keys of the same shape, and moves its slots under load as
analyze balance does. A large keyspace is sampled by slot, but its biggest keys
keep their size.

The plan evens out the bytes, or what --by names, unless --plan gives the moves.

"loadgen help metrics" has the metrics. For uniform keys of a chosen size, see
loadgen migrate. More: loadgen help moving-slots`

// rehearseCommand holds the flags of loadgen rehearse.
type rehearseCommand struct {
	rehearse.Experiment
	gateOptions
	tls                                   endpoint.TLS
	maps                                  endpoint.AddressRules
	replicas                              int
	rtt                                   time.Duration
	pin, maxMemory, nodeMemory, bandwidth string
	planFile                              string
	out, format                           string
}

func newRehearse(p *program) *cobra.Command {
	o := &rehearseCommand{}
	cmd := &cobra.Command{
		Use:   "rehearse SOURCE...",
		Short: "Predict what resharding your cluster will cost",
		Long:  rehearseLong,
		Example: `  loadgen rehearse redis://10.0.0.1:6379 --to 4
  loadgen rehearse redis://10.0.0.1:6379 --to 4 --by ops
  loadgen rehearse redis://10.0.0.1:6379 --plan plan.json
  loadgen rehearse dumps/ monitor.log --to 6 --rate 20k
  loadgen rehearse redis://10.0.0.1:6379 --to 2 --rtt 500us --bandwidth 1Gbit
  loadgen rehearse redis://10.0.0.1:6379 --to 4 --gate 'pause < 200ms'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.parse(cmd.Flags(), args); err != nil {
				return err
			}
			o.CommandLine = p.shownLine
			found, err := experiment.Run(cmd.Context(), p.runner, o.out, &o.Experiment)
			if found == nil {
				return err
			}
			if err = errors.Join(err, p.write(found, o.format)); err != nil {
				return err
			}
			return o.enforce(p.unlessShown(o.format), found.Gates)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntVar(&o.To, "to", 0, "number of primaries afterwards (default with --by: as many as now)")
	f.IntVar(&o.From, "from", 0, "number of primaries now, with the slots divided evenly (default: as the running cluster or its backup has them)")
	f.StringVar(&o.Topology, "topology", "", "`file` with the output of CLUSTER NODES, or the cluster's URL, if the source is files")
	f.StringSliceVar(&o.Remove, "remove", nil, "`nodes` that leave, by number, address or id (default: those with the highest addresses)")
	f.StringVar(&o.pin, "pin", "", "`slots` that must not move, such as 0-99,200")
	f.StringSliceVar(&o.By, "by", nil, "what to balance: bytes, keys, ops or slots; several are separated by commas (default: bytes)")
	cli.SetChoices(f, "by", plan.MeasureNames...)
	f.DurationVar(&o.CountFor, "count-for", keyset.DefaultCountFor, "with --by ops, how long to count the requests of a running cluster, as analyze balance does")
	f.StringVar(&o.planFile, "plan", "", "rehearse the moves in this `file` of analyze plan --emit plan, instead of choosing them")
	f.StringVar(&o.Target, "target", "", "`system` to rehearse on: "+system.Those(rehearse.CanRehearse, "or")+" (default: the source's product if it is installed, else reference)")
	cli.SetChoices(f, "target", products.Targets(rehearse.CanRehearse)...)
	f.StringVar(&o.Binary, "binary", "", "`path` of the server to launch")
	registerServerArgs(f, &o.ServerArgs)
	f.IntVar(&o.replicas, "replicas", 0, "number of replicas per primary (default: the source's)")
	rateVar(f, &o.Rate, "rate", 0, "requests per second during the moves (default: the source's)")
	f.DurationVar(&o.Monitor, "monitor", 0, "record the source's requests (MONITOR) for this long; this can saturate a server that is busy or takes large values")
	f.StringVar(&o.maxMemory, "max-memory", "", "`bytes` for the sample, apart from the biggest keys (default: 400MB, or a quarter of the free memory)")
	f.DurationVar(&o.Duration, "duration", rehearse.DefaultDuration, "longest time for which the sample moves by each method")
	f.DurationVar(&o.rtt, "rtt", 0, "round-trip time between the real nodes, such as 500us")
	f.StringVar(&o.bandwidth, "bandwidth", "", "`speed` of the link between the real nodes, such as 100MB/s or 1Gbit")
	f.DurationVar(&o.NodeTimeout, "node-timeout", 0, "cluster-node-timeout of the real nodes (default: the running cluster's)")
	f.StringVar(&o.nodeMemory, "node-memory", "", "maxmemory of each real node, in `bytes` (default: the running cluster's)")
	o.gateOptions.register(f)
	connflags.RegisterCredentials(f, &o.Access.Credentials)
	connflags.RegisterTLS(f, &o.tls)
	connflags.RegisterMap(f, &o.maps, "the source")
	f.StringVar(&o.out, "out", "", "`folder` of the plan and the records (default: runs/TIME-rehearse)")
	f.StringVar(&o.format, "format", output.Table, "")
	offerFormats(f, output.WithTables(rehearse.Tables...))
	p.progress.register(f)
	return cmd
}

// parse completes the experiment from the flags and arguments.
func (o *rehearseCommand) parse(f *pflag.FlagSet, args []string) error {
	o.Inputs = lists.Map(args, keyset.FileOrURL)
	if o.Topology != "" {
		o.Topology = keyset.FileOrURL(o.Topology)
	}
	if f.Changed("replicas") {
		o.Replicas = &o.replicas
	}
	o.Network.RTTSeconds = o.rtt.Seconds()
	faults := []error{checkFormat(o.format, output.WithTables(rehearse.Tables...)...), checkOut(o.out, rehearse.Reader), o.readPlan(f)}
	amount := func(name, text string, parse func(string) (float64, error)) float64 {
		if !f.Changed(name) {
			return 0
		}
		value, err := parse(text)
		if err == nil && value == 0 {
			err = errors.New("want more than 0")
		}
		if err != nil {
			faults = append(faults, app.Usagef("--%s %q: %w", name, text, err))
		}
		return value
	}
	o.MaxMemoryBytes = amount("max-memory", o.maxMemory, size.Parse)
	o.NodeMemoryBytes = amount("node-memory", o.nodeMemory, size.Parse)
	o.Network.BytesPerSecond = amount("bandwidth", o.bandwidth, parseBandwidth)
	var err error
	if o.Gates, err = o.gateFlags.Parse(rehearse.GateMetrics); err != nil {
		faults = append(faults, app.Usage(err))
	}
	if o.Pin, err = slot.ParseRanges(o.pin, slot.DefaultCount); err != nil {
		faults = append(faults, app.Usagef("--pin: %w", err))
	}
	if err := o.Access.Credentials.Check(append(slices.Clone(o.Inputs), o.Topology)...); err != nil {
		faults = append(faults, app.Usage(err))
	}
	attach, err := system.AttachOptions(o.tls, o.maps)
	o.Access.TLS = attach.TLS
	o.Access.Reach = attach.Reach
	o.AccessWords = connflags.AccessWords(f, o.tls, o.maps)
	return errors.Join(append(faults, err)...)
}

// readPlan reads the file of --plan, if that is given.
func (o *rehearseCommand) readPlan(f *pflag.FlagSet) (err error) {
	if o.planFile == "" {
		return nil
	}
	for _, name := range []string{"to", "remove", "pin", "by", "count-for"} {
		if f.Changed(name) {
			return app.Usagef("--%s is for choosing the moves, but --plan gives them: leave one out", name)
		}
	}
	o.Plan, err = balance.ReadPlanFile(o.planFile)
	return err
}

// parseBandwidth returns the bytes a second of a speed in bytes or in bits, such as 1Gbit.
func parseBandwidth(text string) (float64, error) {
	for _, suffix := range []string{"bit", "bit/s", "bps"} {
		if number, inBits := strings.CutSuffix(text, suffix); inBits {
			bits, err := size.Parse(number)
			return bits / 8, err
		}
	}
	return size.PerSecond(text)
}
