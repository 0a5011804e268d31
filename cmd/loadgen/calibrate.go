package main

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/calibrate"
	"slotbench/internal/base/outfile"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/output"
)

// calibrateOptions holds the flags of the calibrate command.
type calibrateOptions struct {
	runCommand
	trial time.Duration
}

func newCalibrate(p *program) *cobra.Command {
	o := &calibrateOptions{runCommand: runCommand{program: p}}
	cmd := &cobra.Command{
		Use:   "calibrate",
		Short: "Measure the load generator itself on this machine",
		Long: `calibrate sends a workload to responders that do nothing: child processes that
take commands and send canned replies of the right type. This measures the load
generator, the kernel and the machine: how many requests per second they can
send, and the response time that no server could beat.

loadgen keeps the result for this machine and these flags. Every later run with
the same flags reports how much of its p99 is the load generator's own, and how
much more it could have sent.`,
		Example: `  # for the default run
  loadgen calibrate

  # for a run with these flags, kept in a file
  loadgen calibrate -w uniform --connections 200 --nodes 6 --out mine.json
  loadgen run -w uniform --connections 200 --nodes 6 --calibration mine.json`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.DurationVar(&o.trial, "trial", engine.DefaultCalibration, "how long each load is measured")
	registerNodes(f, &o.options.System)
	registerWorkload(f, &o.options)
	registerClients(f, &o.options)
	o.registerOutput(f)
	f.Lookup("out").Usage = "`file` to write (default: in the user's cache folder)"
	offerFormats(f, output.WithTables(calibrate.Tables...))
	cli.Hide(f, "address-only", "details", "driver", "driver-option", "map", "control", "wait-replicas", "wait-limit")
	return cmd
}

func (o *calibrateOptions) run(cmd *cobra.Command) error {
	switch driver := o.options.Client.Driver; {
	case driver != "" && driver != engine.DriverWire:
		return app.Usagef("--driver %s: only the default driver can be calibrated", driver)
	case o.trial <= 0:
		return app.Usagef("--trial %s: want more than 0, such as 2s", o.trial)
	}
	format := cmp.Or(o.format, output.Table)
	if err := checkFormat(format, output.WithTables(calibrate.Tables...)...); err != nil {
		return err
	}
	if err := outfile.CheckNotInput("--out", o.out, inputFiles(cmd.Flags(), &o.options)...); err != nil {
		return app.Usage(err)
	}
	found, err := experiment.Run(cmd.Context(), o.runner, "", &calibrate.Experiment{Options: o.options, Trial: o.trial, File: o.out})
	if err != nil {
		return err
	}
	return o.write(found, format)
}
