package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/operate"
	"slotbench/internal/app/run/system"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/output"
	"slotbench/targets/products"
)

func newOperate(p *program) *cobra.Command {
	e := &operate.Experiment{}
	var out, format string
	cmd := &cobra.Command{
		Use:   "operate [SYSTEM…]",
		Short: "Measure what it takes to operate a cluster",
		Long: `operate does what the operator of a cluster does, while clients use it: create
it, add a node and give it a share of the slots, remove one, move 100 slots,
change a setting everywhere, restart the nodes one by one, lose one, and replace
a dead one. For each task it prints the commands that somebody has to type, the
time until every node agrees and serves, and what clients saw during it. It also
measures what the cluster costs while it is idle.

Slots move atomically wherever the servers can do that. Below the table appears
what else differs between its rows. A dead node is replaced only where a replica
takes over.

Every task is a run on a new cluster on this machine, whose record is kept. The
built-in server is measured under each of its control planes.`,
		Example: `  loadgen operate
  loadgen operate --target reference,local:redis,local:valkey
  loadgen operate --control gossip,raft --tasks add,remove --nodes 6
  loadgen operate --control raft --cluster-slots 1024,4096,16384,32768`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkFormat(format, output.WithTables(operate.Tables...)...); err != nil {
				return err
			}
			found, err := experiment.Run(cmd.Context(), p.runner, out, e)
			if found == nil {
				return err
			}
			return errors.Join(err, p.write(found, format))
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.Var(newSystemList(&e.Targets), "target", "`systems` to start, separated by commas: "+strings.Join(products.Targets(system.Gossips), ", "))
	cli.SetChoices(f, "target", products.Targets(system.Gossips)...)
	f.StringSliceVar(&e.Controls, "control", slices.Clone(operate.ControlPlanes), "control `planes` of the built-in server, separated by commas")
	cli.SetChoices(f, "control", operate.ControlPlanes...)
	f.StringSliceVar(&e.Tasks, "tasks", operate.TaskNames(),
		"`tasks` to do, separated by commas (default: "+strings.Join(operate.TaskNames(), ", ")+")")
	cli.SetChoices(f, "tasks", operate.TaskNames()...)
	f.Lookup("tasks").DefValue = "[]" // pflag would print the list as one word, which is wider than a line
	f.IntSliceVar(&e.SlotCounts, "cluster-slots", nil, "also compare clusters with these numbers of `slots`, separated by commas, under raft and pushed: powers of two from 1024 to 32768")
	f.StringVar(&e.Upgrade, "upgrade-to", "", "`path` of another server, which makes the restart task a rolling upgrade of all nodes to it")
	f.IntVar(&e.Nodes, "nodes", 3, "number of primaries")
	f.IntVar(&e.Replicas, "replicas", 1, "number of replicas per primary")
	rateVar(f, &e.Rate, "rate", operate.DefaultRate, "requests per second during each task")
	f.DurationVar(&e.Timeout, "node-timeout", operate.DefaultTimeout, "cluster-node-timeout, after which a silent node counts as dead")
	f.StringVar(&out, "out", "", "`folder` of the records (default: runs/TIME-operate)")
	f.StringVar(&format, "format", output.Table, "")
	offerFormats(f, output.WithTables(operate.Tables...))
	p.progress.register(f)
	return cmd
}
