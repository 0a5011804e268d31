package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"slotbench/targets"
	"slotbench/targets/tend"
)

// repairLimit is the timeout for a repair.
const repairLimit = 10 * time.Minute

func newRepair(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "repair [RUN]",
		Short: "Put back what a run left behind on an attached cluster",
		Long: `repair restores what a run changed on an attached cluster and could not
restore itself, because it was killed or a node was down. RUN is the run's
folder, or the file ` + undoFileName + ` in it, which exists only while something is
left to restore. Without RUN, repair lists the runs in ./runs that left
something behind, and changes nothing.

repair returns migrated slots, turns replicas that took over into replicas
again, undoes commands, and removes the run's keys. It looks at the present
state of the cluster first: it leaves slots that somebody else has moved since,
and open slots of others, as they are. repair can be repeated.

If the cluster has a password, repair reads it from ` + passwordVariable + `, as redis-cli
does. The exit code is 0 if everything is as it was before the run, else 1.`,
		Example: `  loadgen repair                              # what is left
  loadgen repair runs/20260102-150405-mixed   # put it back`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return misusef("repair wants the folder of one run: see %s --help", cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listUnrepaired(p.stdout)
			}
			return p.repair(cmd.Context(), args[0])
		},
	}
}

// repair undoes the changes that an undo file lists. Changes that it can't undo
// remain in the file.
func (p *program) repair(ctx context.Context, name string) (err error) {
	file, path, err := readUndoFile(name)
	if err != nil {
		return err
	}
	file.printChanges(p.stderr, "loadgen: ")
	cluster, err := file.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close(context.WithoutCancel(ctx))) }()
	ctx, cancel := context.WithTimeout(ctx, repairLimit)
	defer cancel()
	locks := []tend.Options{{}}
	if file.Changes.Prefix != "" {
		locks = append(locks, tend.PrefixLock(file.Changes.Prefix))
	}
	unlock, err := lockFor(ctx, "loadgen repair", cluster, p.stderr, locks...)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	defer func() { err = errors.Join(err, unlock()) }()
	if stuck := file.putBack(ctx, cluster, p.stderr); stuck != nil {
		if err := writeJSON(path, file); err != nil {
			stuck = fmt.Errorf("%w; %w", stuck, err)
		}
		return fmt.Errorf("not everything could be restored: %w; fix this, then run: %s", stuck, repairCommand(path))
	}
	if err := removeFile(path); err != nil {
		return err
	}
	fmt.Fprintln(p.stderr, "loadgen: everything is restored")
	return nil
}

// lockFor takes the locks that a command needs before it changes the target. It
// returns an error if a run holds one of them.
func lockFor(ctx context.Context, command string, cluster targets.Cluster, progress io.Writer, all ...tend.Options) (unlock func() error, err error) {
	var locks []*tend.Lock
	unlock = func() (err error) {
		for _, l := range locks {
			err = errors.Join(err, l.Release(context.WithoutCancel(ctx), true))
		}
		return err
	}
	for _, o := range all {
		o.Own, o.Say = tend.NewHolder(command), func(text string) { fmt.Fprintln(progress, "loadgen:", text) }
		l, _, err := tend.Take(ctx, cluster.Access(), o)
		if err != nil {
			return nil, errors.Join(err, unlock())
		}
		locks = append(locks, l)
	}
	return unlock, nil
}

// printChanges prints a line for each change. Each line begins with prefix.
func (f *undoFile) printChanges(w io.Writer, prefix string) {
	for _, line := range f.Changes.Lines() {
		fmt.Fprintf(w, "%sto be put back: %s\n", prefix, line)
	}
	if f.Changes.Prefix != "" {
		fmt.Fprintf(w, "%sto be removed: keys under the prefix %q\n", prefix, f.Changes.Prefix)
	}
}

// putBack undoes as many changes as it can, and removes them from f. The error
// says why the others could not be undone.
func (f *undoFile) putBack(ctx context.Context, cluster targets.Cluster, progress io.Writer) error {
	var stuck []string
	servers := f.Changes.Servers
	for _, undo := range []func(context.Context, targets.Cluster, *tend.RunChanges) tend.Outcome{tend.UndoCommands, tend.PutBack, tend.RemoveKeys} {
		o := undo(ctx, cluster, f.Changes)
		for _, kept := range o.Kept {
			fmt.Fprintln(progress, "loadgen:", kept)
		}
		stuck = append(stuck, o.Stuck...)
		f.Changes = o.Left
		f.Changes.Schema, f.Changes.Servers = tend.ChangesSchema, servers
	}
	return errorOf(strings.Join(stuck, "; "))
}

// runsFolder is the default parent folder for runs.
const runsFolder = "runs"

// unrepairedRun is a run whose changes to an attached target have not all been
// undone.
type unrepairedRun struct {
	path string // path of its undo file
	file *undoFile
}

// unrepairedRuns looks in runsFolder for runs whose changes have not all been
// undone, and returns them, the oldest first. These include runs that are still
// in progress. It skips files that can't be read; the repair command reports
// what is wrong with them.
func unrepairedRuns() (found []unrepairedRun) {
	for _, depth := range []string{"*", "*/*"} { // the folder of a comparison contains a folder for each run
		paths, _ := filepath.Glob(filepath.Join(runsFolder, depth, undoFileName)) // can't fail, since the pattern is valid
		for _, path := range paths {
			if file, _, err := readUndoFile(path); err == nil {
				found = append(found, unrepairedRun{path, file})
			}
		}
	}
	slices.SortFunc(found, func(a, b unrepairedRun) int { return strings.Compare(a.path, b.path) })
	return found
}

// listUnrepaired prints the changes that runs have left on their targets, and the
// commands that undo them.
func listUnrepaired(out io.Writer) error {
	left := unrepairedRuns()
	if len(left) == 0 {
		_, err := fmt.Fprintf(out, "No run in %s has left anything behind.\n", runsFolder)
		return err
	}
	for _, run := range left {
		if _, err := fmt.Fprintf(out, "%s, unless that run is under way:\n", run.file.Target); err != nil {
			return err
		}
		run.file.printChanges(out, "  ")
		fmt.Fprintln(out, "  loadgen repair", shellWord(run.path))
	}
	return nil
}

// warnUnrepaired prints a message on stderr if earlier runs have changed the
// same target and have not undone all changes.
func (o *runCommand) warnUnrepaired() {
	for _, run := range unrepairedRuns() {
		if run.file.Target == o.redacted() {
			fmt.Fprintf(o.stderr, "loadgen: another run has changed %s. Unless it is still under way, put that back: loadgen repair %s\n", o.redacted(), shellWord(run.path))
		}
	}
}
