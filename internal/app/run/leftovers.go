package run

import (
	"os"
	"path/filepath"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/run/rollbacklog"
	"slotbench/internal/app/run/system"
	"slotbench/targets/admin"
)

// startUndoFile sets up the undo file in dir, if the target is attached. The
// run records each change there before making it, so "loadgen repair" can undo
// everything no matter how the run ends.
func (r *Runner) startUndoFile(target *system.Options, dir string) error {
	r.pending.Undo.Reset()
	r.recording.Store(true)
	r.undoPath = ""
	r.unlisted = target.Attached() && dir == ""
	if !target.Attached() || r.unlisted {
		return nil
	}
	path, err := filepath.Abs(filepath.Join(dir, rollbacklog.FileName))
	if err != nil {
		return err
	}
	if _, err := os.Stat(path); err == nil {
		return app.Usagef("%s lists what another run left on %s: restore that first: %s", dir, target.Redacted(), rollbacklog.RepairCommand(path))
	}
	file, err := rollbacklog.For(target)
	if err != nil {
		return err
	}
	r.undoPath = path
	r.undoNeedsPassword = file.Password
	r.pending.Undo.Keep = func(c *admin.RunChanges) error {
		if c.Empty() {
			r.sendUndoFile(nil)
			return rollbacklog.Remove(path)
		}
		file.Changes = c
		err := file.Write(path)
		r.sendUndoFile(file)
		return err
	}
	return nil
}

func (r *Runner) sendUndoFile(file *rollbacklog.File) {
	if r.joined != nil {
		r.joined.SendUndoFile(file)
	}
}

// Leftover describes what a run has left on a target.
type Leftover struct {
	Lines         []string // one for each change
	UndoPath      string   // the file from which the target can be repaired, or ""
	NeedsPassword bool     // the repair needs the target's password
}

// Leftovers returns what the last run, those of all parts, and those set aside have not undone.
func (r *Runner) Leftovers() (all []Leftover) {
	for _, part := range r.parts {
		all = append(all, part.Leftovers()...)
	}
	return slices.Concat(all, r.aside, r.lastLeftover())
}

// SetLeftoversAside keeps what the last run has not undone apart from the runs that follow on
// other targets. It reports whether there is a file from which to repair it.
func (r *Runner) SetLeftoversAside() (toRepair bool) {
	left := r.lastLeftover()
	r.aside = append(r.aside, left...)
	r.pending = &engine.PendingChanges{}
	r.undoPath = ""
	return len(left) > 0 && left[0].UndoPath != ""
}

func (r *Runner) lastLeftover() (all []Leftover) {
	own := Leftover{Lines: r.pending.Lines()}
	if changes := r.pending.Undo.Changes(); !changes.Empty() && (r.undoPath != "" || r.unlisted) {
		own.Lines = slices.Concat(own.Lines, changes.Lines())
		own.UndoPath = r.undoPath
		own.NeedsPassword = r.undoNeedsPassword
	}
	if len(own.Lines) > 0 || own.UndoPath != "" {
		all = append(all, own)
	}
	return all
}
