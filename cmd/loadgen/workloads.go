package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/app/compat"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/runconfig"
	"slotbench/internal/app/run"
	"slotbench/workloads"
)

func newWorkloads(p *program) *cobra.Command {
	list := func(*cobra.Command, []string) error {
		text, err := workloads.DescribeAll()
		if err != nil {
			return err
		}
		_, err = fmt.Fprint(p.stdout, text)
		return err
	}
	cmd := &cobra.Command{
		Use:   "workloads",
		Short: "List the workloads, show one, check a file",
		Long: `A workload describes the keys, how often each is requested, the sizes of values,
and the mix of operations. It is the name of a preset or a YAML file;
"loadgen help workload-format" describes the format.

To write your own, print the nearest preset into a file, change it, check it and
run it.`,
		Example: `  loadgen workloads
  loadgen workloads show session > mine.yaml
  loadgen workloads check mine.yaml
  loadgen run -w mine.yaml`,
		Args: noArgs,
		RunE: list,
	}
	cmd.AddCommand(
		&cobra.Command{Use: "list", Short: "List the presets", Args: noArgs, RunE: list},
		&cobra.Command{
			Use:               "show NAME|FILE",
			Short:             "Print a workload file",
			ValidArgsFunction: cobra.FixedCompletions(workloads.Names(), cobra.ShellCompDirectiveDefault),
			RunE: func(_ *cobra.Command, args []string) error {
				if len(args) != 1 {
					return app.Usagef("workloads show wants one preset or file; presets: %v", workloads.Names())
				}
				return showWorkload(p, args[0])
			},
		},
		&cobra.Command{
			Use:   "check FILE|NAME",
			Short: "Check a workload file and print what it sends",
			RunE: func(_ *cobra.Command, args []string) error {
				if len(args) != 1 {
					return app.Usagef("workloads check wants one file, or a preset: %v", workloads.Names())
				}
				return checkWorkload(p, args[0])
			},
		})
	return cmd
}

// showWorkload prints a workload file as it is, even if it is invalid.
func showWorkload(p *program, nameOrFile string) error {
	p.warnOfHiddenFile(nameOrFile)
	_, text, err := workloads.Text(nameOrFile)
	if err != nil {
		return app.Usage(err)
	}
	_, err = p.stdout.Write(text)
	return err
}

// checkWorkload reads a workload file, and prints a description of the
// workload and how it compares with its source.
func checkWorkload(p *program, nameOrFile string) error {
	p.warnOfHiddenFile(nameOrFile)
	spec, err := compat.Load(nameOrFile)
	if err != nil {
		return app.Usage(err)
	}
	w, err := spec.Compile(workloads.Options{
		Seed:    run.DefaultSeed,
		Streams: cmp.Or(spec.Run.Connections, runconfig.DefaultConnections),
		Clock:   engine.WallClock{},
	})
	if err != nil {
		return app.Usage(err)
	}
	_, err = fmt.Fprint(p.stdout, w.Describe(), w.ComparePublished())
	return err
}
