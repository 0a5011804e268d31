package run

import (
	"sync"
	"sync/atomic"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/run/agents"
	"slotbench/internal/base/host"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/live"
	"slotbench/results"
)

// Progress shows the user what goes on. Its methods may be called from several
// goroutines.
type Progress interface {
	// Say prints a message on a line of its own, unless the user wants quiet.
	Say(format string, args ...any)
	// Notify prints a notice. If the user wants quiet, it prints only warnings of lost data.
	Notify(notice.Notice)
	// Note prints a message that the user must see in any case.
	Note(text string)
	// BeginRun begins one of a series of runs.
	BeginRun(live.Series)
	// InSeries reports whether BeginRun has been called.
	InSeries() bool
	// IsLog reports whether the messages go to a file or a pipe.
	IsLog() bool
	// Show shows the state of a run.
	Show(engine.State)
	// Watch shows any other step until end is called.
	Watch(func() live.Status) (end func())
	// End ends the current step.
	End()
}

// Runner makes runs, one after the other. It holds what outlasts a run: the
// agents, and the list of what is still to be undone.
type Runner struct {
	Progress Progress
	Machine  host.Machine // whose CPUs --cores divides
	// Interrupted, once closed, ends the slow parts of Prepare, which has no context. It may be nil.
	Interrupted <-chan struct{}
	// HiddenEvents holds the events that HideEvents has taken out of the command line. It may be nil.
	HiddenEvents HiddenEvents
	// Flags returns the given flags of a run, for its record. It may be nil.
	Flags func(Options) []results.Flag

	pending *engine.PendingChanges
	// undoPath is the file in which a run on an attached target records its
	// changes. undoNeedsPassword reports whether the target needs a password.
	undoPath          string
	undoNeedsPassword bool
	aside             []Leftover // see SetLeftoversAside
	unlisted          bool       // the run changes an attached target, but has no folder for that file

	files        *sync.Map               // the replayFiles of each list of arguments; parts share it
	surveys      sync.Map                // a *replay.Survey for each trace that was read
	kept         *sync.Map               // a *preflight.Earlier for each target on which runs leave verbatim keys; parts share it
	reservations *preflight.Reservations // of the runs at the same time; parts share it
	fixedKeys    fixedKeysChoice         // see AgreeOnFixedKeys

	asked, said sync.Map       // the systems that a question was about, and the keys of isNews
	saidLosses  *sync.Map      // the texts of the warnings of lost data that the user has seen; parts share it
	recording   atomic.Bool    // set once a run has begun, so that there is a record to write
	parts       []*Runner      // one per system when several are interleaved
	joined      *agents.Joined // the agents that send the loads; nil if this process sends them
}

// NewRunner returns a Runner. The caller must call Close.
func NewRunner(progress Progress) *Runner {
	return &Runner{
		Progress: progress, Machine: host.This(),
		pending: &engine.PendingChanges{}, kept: new(sync.Map), files: new(sync.Map), reservations: new(preflight.Reservations),
		saidLosses: new(sync.Map),
	}
}

// Part returns a Runner for one of several systems that are under test at the
// same time. It has its own list of changes, and prints only notes and warnings of lost data.
func (r *Runner) Part() *Runner {
	part := NewRunner(quiet{r.Progress})
	part.Machine = r.Machine
	part.Flags = r.Flags
	part.HiddenEvents = r.HiddenEvents
	part.files = r.files
	part.fixedKeys = r.fixedKeys
	part.kept = r.kept
	part.saidLosses = r.saidLosses
	part.reservations = r.reservations
	r.parts = append(r.parts, part)
	r.recording.Store(true)
	return part
}

// quiet is the Progress of a part.
type quiet struct{ Progress }

func (quiet) Say(string, ...any) {}

// Notify passes on only warnings of lost data.
func (q quiet) Notify(n notice.Notice) {
	if notice.WarnsOfLoss(n) {
		q.Progress.Notify(n)
	}
}

// Show leaves out the figures, since they are those of one system among several.
func (q quiet) Show(s engine.State) { q.Progress.Show(engine.State{Phase: s.Phase, Share: s.Share}) }

// notify prints a notice, unless it is a warning of lost data that the user has seen.
func (r *Runner) notify(n notice.Notice) {
	if notice.WarnsOfLoss(n) {
		if _, said := r.saidLosses.LoadOrStore(n.Text, true); said {
			return
		}
	}
	r.Progress.Notify(n)
}

// notifyOfLoss is notify for warnings of lost data. It ignores other notices.
func (r *Runner) notifyOfLoss(n notice.Notice) {
	if notice.WarnsOfLoss(n) {
		r.notify(n)
	}
}

// Recording reports whether a run has begun, so that there is a record to wait for.
func (r *Runner) Recording() bool { return r.recording.Load() }

// Close releases the agents, if there are any.
func (r *Runner) Close() {
	r.removeReplayFiles()
	if r.joined != nil {
		r.joined.Release()
		r.joined = nil
	}
}
