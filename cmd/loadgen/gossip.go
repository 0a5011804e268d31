package main

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/gossip"
	"slotbench/internal/app/run/system"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/output"
	"slotbench/server/sim"
	"slotbench/targets/products"
)

func newGossip(p *program) *cobra.Command {
	e := &gossip.Experiment{Simulator: sim.Measure}
	var format string
	cmd := &cobra.Command{
		Use:   "gossip [SYSTEM]",
		Short: "Measure the cluster bus, by number of nodes and slots",
		Long: `gossip measures idle clusters: the number of messages and bytes that their
nodes exchange each second, the CPU time and the memory that this takes, and how
long it takes until every node knows of a moved slot and of a dead node. It
prints the results next to those that are usually claimed.

Simulated clusters run the built-in server's own control plane in virtual time,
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
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := e.CheckSizes(); err != nil {
				return err
			}
			if err := checkFormat(format, output.WithTables(gossip.Tables...)...); err != nil {
				return err
			}
			found, err := experiment.Run(cmd.Context(), p.runner, "", e)
			if found == nil {
				return err
			}
			return errors.Join(err, p.write(found, format))
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntSliceVar(&e.Simulated, "simulate", []int{10, 100, 300}, "numbers of `nodes` to simulate, separated by commas, at most 1000; 0: none")
	f.IntSliceVar(&e.Processes, "processes", []int{6}, "numbers of `nodes` to start as processes, separated by commas, from 3 to 64; 0: none")
	f.IntSliceVar(&e.Slots, "slots", []int{1024, 4096, 65536}, "numbers of `slots`, other than 16384, for which to compute the traffic; 0: none")
	f.StringVar(&e.Target, "target", products.Reference, "`system` to start: "+system.Those(system.Gossips, "or"))
	cli.SetChoices(f, "target", products.Targets(system.Gossips)...)
	f.StringVar(&e.Binary, "binary", "", "`path` of the server to start (default: from PATH; the built-in server is loadgen itself)")
	f.DurationVar(&e.Timeout, "node-timeout", 15*time.Second, "cluster-node-timeout of all nodes, which decides how often they ping each other")
	f.StringVar(&format, "format", output.Table, "")
	offerFormats(f, output.WithTables(gossip.Tables...))
	p.progress.register(f)
	return cmd
}
