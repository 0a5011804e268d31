package main

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/text/human"
)

var errDryRunFormat = app.Usagef("--dry-run prints text: leave out --format")

// registerDryRun adds the flag of every command that can load an existing server.
func (p *program) registerDryRun(f *pflag.FlagSet) {
	f.BoolVar(&p.dryRun, "dry-run", false, "only print what the command would do")
}

// printDryRun prints what a run would do.
func (p *program) printDryRun(ctx context.Context, setup *run.Setup) error {
	statement, err := setup.DryRun(ctx)
	if err != nil {
		return err
	}
	return statement.Document().Terminal(p.stdout, human.StyleOf(p.stdout))
}

// printOutline prints what an experiment would do.
func (p *program) printOutline(cmd *cobra.Command, e experiment.Outliner) error {
	if cmd.Flags().Changed("format") {
		return errDryRunFormat
	}
	doc, err := experiment.DryRun(cmd.Context(), p.runner, e)
	if err != nil {
		return err
	}
	return doc.Terminal(p.stdout, human.StyleOf(p.stdout))
}
