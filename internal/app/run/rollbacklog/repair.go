package rollbacklog

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app/run/rundir"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/shell"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// Limit is the timeout for a repair, without the time for restoring primaries.
const Limit = 10 * time.Minute

// Repair undoes the changes that an undo file lists. Changes that it can't undo
// remain in the file at path. It tells say what it leaves alone.
func Repair(ctx context.Context, file *File, path string, say func(text string)) (err error) {
	cluster, err := file.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close(context.WithoutCancel(ctx))) }()
	ctx, cancel := context.WithTimeout(ctx, Limit+admin.PromotionsLimit(ctx, cluster, file.Changes))
	defer cancel()
	if open := file.openSlotsOn(ctx, cluster); open != "" {
		say(open)
	}
	locks := []admin.Options{{}}
	if file.Changes.Prefix != "" {
		locks = append(locks, admin.PrefixLock(file.Changes.Prefix))
	}
	unlock, err := Lock(ctx, "loadgen repair", cluster, say, locks...)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	defer func() { err = errors.Join(err, unlock()) }()
	if stuck := file.RollBack(ctx, cluster, say); stuck != nil {
		if err := file.Write(path); err != nil {
			stuck = fmt.Errorf("%w; %w", stuck, err)
		}
		return fmt.Errorf("not everything could be restored: %w; fix this, then run: %s", stuck, RepairCommand(path))
	}
	if err := Remove(path); err != nil {
		return err
	}
	say("everything is restored")
	return nil
}

// Lock takes the locks that a command needs before it changes the target. It
// returns an error if a run holds one of them.
func Lock(ctx context.Context, command string, cluster targets.Cluster, say func(string),
	all ...admin.Options) (unlock func() error, err error) {
	var locks []*admin.Lock
	unlock = func() (err error) {
		for _, l := range locks {
			err = errors.Join(err, l.Release(context.WithoutCancel(ctx), true))
		}
		return err
	}
	for _, o := range all {
		o.Own = admin.NewHolder(command)
		o.Say = say
		l, _, err := admin.Take(ctx, cluster.Access(), o)
		if err != nil {
			return nil, errors.Join(err, unlock())
		}
		locks = append(locks, l)
	}
	return unlock, nil
}

// RollBack undoes as many changes as it can, and removes them from f. The error
// says why the others could not be undone.
func (f *File) RollBack(ctx context.Context, cluster targets.Cluster, say func(string)) error {
	f.warnOfLosses(ctx, cluster, say)
	admin.TellOfWaits(cluster, say)
	var stuck []string
	servers := f.Changes.Servers
	standalone := f.Changes.Standalone
	type step = func(context.Context, targets.Cluster, *admin.RunChanges) admin.Outcome
	for _, undo := range []step{admin.UndoCommands, admin.RollBack, admin.RemoveKeys} {
		o := undo(ctx, cluster, f.Changes)
		for _, text := range append(o.Kept, o.Notices.Texts()...) {
			say(text)
		}
		stuck = append(stuck, o.Stuck...)
		f.Changes = o.Left
		f.Changes.Schema = admin.ChangesSchema
		f.Changes.Servers = servers
		f.Changes.Standalone = standalone
	}
	for _, n := range admin.TakeLosses(cluster) {
		say("warning: " + n.Text)
	}
	if len(stuck) == 0 {
		return nil
	}
	return errors.New(strings.Join(stuck, "; "))
}

// warnOfLosses tells the user if slots will return on servers that can lose writes meanwhile.
func (f *File) warnOfLosses(ctx context.Context, cluster targets.Cluster, say func(string)) {
	if !slices.ContainsFunc(f.Changes.Slots, func(s admin.ChangedSlots) bool { return !s.Stay }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	about, _ := cluster.Describe(ctx) // the rollback reports a node that does not answer
	for _, n := range product.Named(about.Product).MigrationWarnings() {
		say("warning: " + n.Text)
	}
}

// Run is a run whose changes to an attached target have not all been
// undone.
type Run struct {
	Path string // path of its undo file
	File *File
}

// Unrepaired looks in rundir.Runs for runs whose changes have not all been
// undone, and returns them, the oldest first. These include runs that are still
// in progress. It skips files that can't be read; the repair command reports
// what is wrong with them.
func Unrepaired() (found []Run) {
	for _, path := range filesBelow(rundir.Runs) {
		if file, _, err := Read(path); err == nil {
			found = append(found, Run{path, file})
		}
	}
	return found
}

// RepairCommand returns the command line that repairs a target. It works in any
// folder.
func RepairCommand(path string) string {
	self, err := os.Executable()
	if err != nil {
		self = os.Args[0]
	}
	return shell.Path(self) + " repair " + shell.Path(path)
}
