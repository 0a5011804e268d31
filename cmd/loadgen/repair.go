package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/app/connflags"
	"slotbench/internal/app/run/rollbacklog"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/shell"
)

func newRepair(p *program) *cobra.Command {
	var login, sentinelLogin endpoint.Credentials
	cmd := &cobra.Command{
		Use:   "repair [RUN]",
		Short: "Roll back what a run left behind on an existing cluster",
		Long: `repair restores what a run changed on an existing cluster and could not
restore itself, because it was killed or a node was down. RUN is the folder
of the run or of its experiment, or the run's file ` + rollbacklog.FileName + `, which exists
only while something is left to restore. Without RUN, repair lists the runs in
./runs that left something behind, and changes nothing; it does not see those
with another --out. It also names the logs of interrupted balancers in this
folder; repeating analyze balance --apply closes their slots.

repair returns migrated slots, turns replicas that took over into replicas
again, undoes commands, and removes the run's keys. It looks at the present
state of the cluster first: it leaves slots that somebody else has moved since,
and open slots of others, as they are. repair can be repeated.

If the cluster has a password, repair reads it from ` + rollbacklog.PasswordVariable + `, as redis-cli
does, or from --password-file. The exit code is 0 if everything is as it was
before the run, else 1.`,
		Example: `  loadgen repair                              # what is left
  loadgen repair runs/20260102-150405-mixed   # put it back`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return app.Usagef("repair wants the folder of one run: see %s --help", cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listUnrepaired(cmd.Context(), p.stdout, login)
			}
			if advice := rollbacklog.InterruptedBalancer(args[0]); advice != "" {
				return errors.New(advice)
			}
			return errors.Join(lists.Map(rollbacklog.Paths(args[0]), func(path string) error {
				file, path, err := rollbacklog.Read(path)
				if err != nil {
					return err
				}
				printChanges(p.stderr, file, "loadgen: ")
				file.Login = login
				file.SentinelLogin = sentinelLogin
				return rollbacklog.Repair(cmd.Context(), file, path, p.progress.Note)
			})...)
		},
	}
	connflags.RegisterPasswordFile(cmd.Flags(), &login)
	connflags.RegisterSentinelPasswordFile(cmd.Flags(), &sentinelLogin)
	return cmd
}

// printChanges prints a line for each change. Each line begins with prefix.
func printChanges(w io.Writer, f *rollbacklog.File, prefix string) {
	for _, line := range f.Changes.Lines() {
		fmt.Fprintf(w, "%sleft to roll back: %s\n", prefix, line)
	}
	if f.Changes.Prefix != "" {
		fmt.Fprintf(w, "%sto be removed: keys under the prefix %q\n", prefix, f.Changes.Prefix)
	}
}

// listUnrepaired prints the changes that runs have left on their targets, and the
// commands that undo them.
func listUnrepaired(ctx context.Context, out io.Writer, login endpoint.Credentials) error {
	left := rollbacklog.Unrepaired()
	balancers := rollbacklog.InterruptedBalancers()
	for _, advice := range balancers {
		fmt.Fprintln(out, advice)
	}
	if len(left)+len(balancers) == 0 {
		_, err := fmt.Fprintf(out, "No run in %s has left anything behind.\n", rundir.Runs)
		return err
	}
	for _, run := range left {
		if _, err := fmt.Fprintf(out, "%s, unless that run is under way:\n", run.File.Target); err != nil {
			return err
		}
		printChanges(out, run.File, "  ")
		run.File.Login = login
		if open := run.File.OpenSlots(ctx); open != "" {
			fmt.Fprintln(out, " ", open)
		}
		fmt.Fprintln(out, "  loadgen repair", shell.Path(run.Path))
	}
	return nil
}

// warnUnrepaired prints a message on stderr if earlier runs have changed the
// same target and have not undone all changes.
func (p *program) warnUnrepaired(target string) {
	for _, run := range rollbacklog.Unrepaired() {
		if run.File.Target == target {
			fmt.Fprintf(p.stderr, "loadgen: another run has changed %s. Unless it is still under way, put that back: loadgen repair %s\n",
				target, shell.Path(run.Path))
		}
	}
}

// printLeftBehind prints which changes a run has left on the target, and the
// command that undoes them. It returns false if there are none.
func (p *program) printLeftBehind() bool {
	all := p.runner.Leftovers()
	for _, left := range all {
		for _, line := range left.Lines {
			fmt.Fprintln(p.stderr, "loadgen: left behind:", line)
		}
		if left.UndoPath == "" {
			continue
		}
		also := ""
		if left.NeedsPassword {
			also = ", with the password in " + rollbacklog.PasswordVariable
		}
		fmt.Fprintf(p.stderr, "loadgen: to restore it%s:\n%s\n", also, rollbacklog.RepairCommand(left.UndoPath))
	}
	return len(all) > 0
}
