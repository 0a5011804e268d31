package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/redis/slot"
	"slotbench/results/report"
)

// The limits of the flags of the gossip command.
const (
	maxSimulated   = 1000
	maxProcesses   = 64
	maxGossipSlots = 1 << 20
	minNodeTimeout = time.Second
)

// gossipOptions holds the flags of the gossip command.
type gossipOptions struct {
	*program
	simulated []int
	processes []int
	slots     []int
	target    string
	binary    string
	timeout   time.Duration
	format    string
}

func newGossip(p *program) *cobra.Command {
	o := &gossipOptions{program: p}
	cmd := &cobra.Command{
		Use:   "gossip",
		Short: "Measure the cluster bus, by number of nodes and slots",
		Long: `gossip measures idle clusters: the number of messages and bytes that their
nodes exchange each second, the CPU time and the memory that this takes, and how
long it takes until every node knows of a moved slot and of a dead node. It
prints the figures beside those that are usually claimed.

Simulated clusters run the reference server's own control plane in virtual time,
on a network without losses. Their CPU time and memory are those of the control
plane alone. 300 nodes take some seconds, 1000 nodes some minutes and 5 GB
of memory; beyond 400 nodes, only 2 s are simulated, and no propagation times.

Processes are started on this machine and end with the command. Their CPU time
and memory are those of whole servers. Each size takes about three node
timeouts.`,
		Example: `  loadgen gossip
  loadgen gossip --simulate 1000 --processes 0
  loadgen gossip --simulate 0 --processes 3,16 --target local:redis
  loadgen gossip --node-timeout 5s --slots 1024,65536 --format csv`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context()) },
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntSliceVar(&o.simulated, "simulate", []int{10, 100, 300}, "numbers of `nodes` to simulate, separated by commas, at most 1000; 0: none")
	f.IntSliceVar(&o.processes, "processes", []int{6}, "numbers of `nodes` to start as processes, separated by commas, from 3 to 64; 0: none")
	f.IntSliceVar(&o.slots, "slots", []int{1024, 4096, 65536}, "numbers of `slots`, other than 16384, for which to compute the traffic; 0: none")
	f.StringVar(&o.target, "target", targetReference, "`system` to start: reference, local:redis or local:valkey")
	f.StringVar(&o.binary, "binary", "", "`path` of the server to start with local:… (default: from PATH)")
	f.DurationVar(&o.timeout, "node-timeout", 15*time.Second, "cluster-node-timeout of all nodes, which decides how often they ping each other")
	f.StringVar(&o.format, "format", formatTable, "format of the figures on stdout: table, markdown, csv or json")
	p.progress.register(f)
	return cmd
}

// check parses and checks the flags. A list that consists only of 0 counts as
// empty.
func (o *gossipOptions) check() error {
	for _, list := range []struct {
		flag        string
		values      *[]int
		least, most int
	}{{"simulate", &o.simulated, 3, maxSimulated}, {"processes", &o.processes, 3, maxProcesses}, {"slots", &o.slots, 1, maxGossipSlots}} {
		if slices.Equal(*list.values, []int{0}) {
			*list.values = nil
		}
		for _, n := range *list.values {
			if n < list.least || n > list.most {
				return misusef("--%s %d: want %d to %d, or a single 0 for none", list.flag, n, list.least, list.most)
			}
		}
	}
	t := targetOptions{target: o.target, nodes: 3, binary: o.binary}
	if err := checkTableFormat(o.format, formatTable, report.FormatMarkdown, report.FormatCSV, formatJSON); err != nil {
		return err
	}
	switch {
	case len(o.simulated)+len(o.processes) == 0:
		return misusef("--simulate 0 with --processes 0: nothing is left to measure")
	case !t.replicates():
		return misusef("--target %q: want reference, local:redis or local:valkey", t.redacted())
	case o.timeout < minNodeTimeout || o.timeout > time.Minute:
		return misusef("--node-timeout %s: want 1s to 1m", o.timeout)
	}
	return t.check()
}

func (o *gossipOptions) run(ctx context.Context) error {
	if err := o.check(); err != nil {
		return err
	}
	var rows []report.GossipRow
	var failure error
	add := func(row report.GossipRow, err error) {
		if err != nil {
			row.Error = err.Error()
			failure = errors.Join(failure, fmt.Errorf("%d nodes, %s: %w", row.Nodes, row.How, err))
		}
		rows = append(rows, row)
	}
	for _, nodes := range o.simulated {
		if ctx.Err() == nil {
			add(simulateGossip(ctx, nodes, o.timeout, o.progress.showStep))
		}
	}
	for _, nodes := range o.processes {
		if ctx.Err() == nil {
			add(o.measure(ctx, nodes))
		}
	}
	for _, row := range rows[:len(rows):len(rows)] {
		for _, slots := range o.slots {
			if row.How == "simulated" && row.MessagesPerSec > 0 && slots != int(slot.DefaultCount) {
				rows = append(rows, gossipWithSlots(row, slots))
			}
		}
	}
	o.progress.end()
	return errors.Join(cmp.Or(context.Cause(ctx), failure), o.print(rows))
}

// measure starts a cluster of real processes, and measures its gossip.
func (o *gossipOptions) measure(ctx context.Context, nodes int) (row report.GossipRow, err error) {
	row.Nodes, row.How, row.Slots = nodes, o.target, int(slot.DefaultCount)
	simulated, err := simulateGossip(ctx, nodes, o.timeout, func(string, float64) {})
	if err != nil {
		return row, err
	}
	o.progress.showStep(fmt.Sprintf("starting %d processes of %s", nodes, o.target), 0)
	t := targetOptions{target: o.target, nodes: nodes, binary: o.binary}
	t.control = controlGossip
	t.serverArgs = []string{fmt.Sprint("cluster-node-timeout ", o.timeout.Milliseconds())}
	cluster, err := t.open(ctx)
	if err != nil {
		return row, err
	}
	defer func() { err = errors.Join(err, cluster.Close(context.WithoutCancel(ctx))) }()
	measured, err := measureGossip(ctx, cluster, o.timeout, simulated.MessageBytes, o.progress.showStep)
	if measured.How == "" {
		return row, err
	}
	return measured, err
}

func (o *gossipOptions) print(rows []report.GossipRow) error {
	switch {
	case len(rows) == 0:
		return nil
	case o.format == formatJSON:
		return json.NewEncoder(o.stdout).Encode(rows)
	case o.format == report.FormatCSV:
		return report.GossipCSV(o.stdout, rows)
	}
	return report.Gossip(o.stdout, rows, o.format == report.FormatMarkdown, reportOptions(o.stdout, ""))
}
