package persist

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"slotbench/server/internal/command"
)

// SavePoint is a condition for an automatic save: at least Changes changes were
// made, and more than Seconds seconds have passed since the last save.
type SavePoint struct{ Seconds, Changes int64 }

// SaverOptions holds the parameters of the snapshot file that may change while
// the server runs.
type SaverOptions struct {
	Filename string // dbfilename
	Points   []SavePoint
	// Incremental syncs the file several times while it is being written
	// (rdb-save-incremental-fsync).
	Incremental bool
}

// SaverConfig holds what a Saver needs. All fields are required.
type SaverConfig struct {
	Dir       string // the parameter dir
	Snapshots *Snapshotter
	Options   func() SaverOptions
	// Changes returns a counter of changes to keys. Only the difference between
	// two results is meaningful.
	Changes func() int64
	// Replication returns the id of the data's replication history, and the
	// current offset in that history. If there is none, id is "". It is called
	// while no data can change.
	Replication func() (id string, offset int64)
	// OnFault is called with the reason after each failed save, and with nil
	// after the next successful one.
	OnFault func(error)
	Clock   func() time.Time
	Log     *slog.Logger
}

// Saver stores the data in a snapshot file, on request and at the save points.
// A new file replaces the old one only when it is complete, so a failed save
// leaves the old file unchanged.
//
//	        Begin, a save point             written, or failed
//	idle ──────────────────────▶ saving ──────────────────────▶ idle
//	  ╰─ another snapshot is being written: scheduled ─▶ saving
type Saver struct {
	config SaverConfig
	saves  sync.WaitGroup
	ticker ticker

	mu        sync.Mutex
	saving    bool
	ended     chan struct{} // closed when the running save ends
	scheduled bool
	saved     int64                    // result of Changes when the data were last saved or loaded
	tried     time.Time                // time at which the last save began, even if it failed
	savedAt   time.Time                // time at which the last successful save ended
	state     command.PersistenceState // results of earlier saves; State adds the other fields
}

// errCancelled is the error of a save whose context has ended.
var errCancelled = errors.New("the server shuts down")

// retryDelay is how long save points are ignored after a failed save began.
const retryDelay = 5 * time.Second

// NewSaver returns a Saver. It treats the current data as saved.
func NewSaver(c SaverConfig) *Saver {
	return &Saver{config: c, ticker: make(ticker, 1), savedAt: c.Clock(), state: command.PersistenceState{LastSeconds: -1}}
}

// Loaded records that the data are equal to those in the file.
func (s *Saver) Loaded() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saved = s.config.Changes()
}

// Run saves the data at the save points until ctx ends. That also cancels a
// running save.
func (s *Saver) Run(ctx context.Context) {
	s.ticker.run(ctx, s.tick)
	s.saves.Wait()
}

// tick begins a save if one is due. It reports whether there is nothing to
// save.
func (s *Saver) tick(ctx context.Context) (idle bool) {
	points := s.config.Options().Points
	s.mu.Lock()
	wanted := s.scheduled
	changes := int64(0)
	if len(points) > 0 { // counting takes time, so it is done only if save points are configured
		changes = s.config.Changes() - s.saved
	}
	if point, due := s.due(points, changes); due && !s.saving {
		s.config.Log.Info("saving: enough has changed", "changes", changes, "seconds", point.Seconds)
		wanted = true
	}
	failed, why := s.state.LastFailed, s.state.LastError
	s.mu.Unlock()
	if failed {
		s.config.OnFault(errors.New(why))
	}
	if wanted {
		_ = s.Begin(ctx, true) // after an error, the next tick tries again
	}
	return !wanted && !failed && changes == 0
}

// due returns a save point whose condition is met, and whether there is one.
// The caller holds the lock.
func (s *Saver) due(points []SavePoint, changes int64) (SavePoint, bool) {
	now := s.config.Clock()
	if s.state.LastFailed && now.Sub(s.tried) <= retryDelay {
		return SavePoint{}, false
	}
	for _, p := range points {
		if changes >= p.Changes && now.Sub(s.savedAt) > time.Duration(p.Seconds)*time.Second {
			return p, true
		}
	}
	return SavePoint{}, false
}

// Begin starts a save in the background; the end of ctx cancels it. If a save
// is already running, Begin returns command.ErrSaving. If another snapshot is
// being written, Begin returns command.ErrSnapshot. In that case, if later is
// true, it also schedules the save to begin after that snapshot.
func (s *Saver) Begin(ctx context.Context, later bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.saving:
		return command.ErrSaving
	case s.config.Snapshots.Busy():
		if later && !s.scheduled {
			s.scheduled = true
			s.ticker.wake()
		}
		return command.ErrSnapshot
	}
	s.begin()
	s.saves.Go(func() { _ = s.save(ctx, true) }) // the result is in State
	return nil
}

// begin records that a save begins. The caller holds the lock.
func (s *Saver) begin() {
	s.saving, s.scheduled, s.tried, s.ended = true, false, s.config.Clock(), make(chan struct{})
}

// Save saves the data, and returns when they are on disk. If a save is already
// running, it returns command.ErrSaving.
func (s *Saver) Save(ctx context.Context) error { return s.saveUnlessSaving(ctx, true) }

func (s *Saver) saveUnlessSaving(ctx context.Context, reported bool) error {
	s.mu.Lock()
	if s.saving {
		s.mu.Unlock()
		return command.ErrSaving
	}
	s.begin()
	s.mu.Unlock()
	return s.save(ctx, reported)
}

// SaveNext waits for a running save to finish, and then saves the data. As in
// Redis, a failure is logged and returned, but does not change State. So if
// SHUTDOWN fails, clients can still write.
func (s *Saver) SaveNext(ctx context.Context) error {
	for {
		err := s.saveUnlessSaving(ctx, false)
		if !errors.Is(err, command.ErrSaving) {
			return err
		}
		s.mu.Lock()
		ended := s.ended
		s.mu.Unlock()
		select {
		case <-ended:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// BeginNext runs SaveNext in the background.
func (s *Saver) BeginNext(ctx context.Context) { s.saves.Go(func() { _ = s.SaveNext(ctx) }) }

// save writes the file. If reported is false, neither State nor OnFault learns
// of a failure.
func (s *Saver) save(ctx context.Context, reported bool) error {
	began := s.config.Clock()
	changes := int64(0)
	bytes, err := s.write(ctx, func() { changes = s.config.Changes() })
	for errors.Is(err, ErrEmptied) { // begin again, since the file must not contain keys that FLUSHALL has deleted
		bytes, err = s.write(ctx, func() { changes = s.config.Changes() })
	}
	took := s.config.Clock().Sub(began)
	cancelled := err != nil && ctx.Err() != nil
	reported = !cancelled && (reported || err == nil)
	s.mu.Lock()
	s.saving = false
	close(s.ended)
	if reported {
		s.state.LastSeconds, s.state.LastFailed, s.state.LastError = int64(took.Seconds()), err != nil, ""
	}
	if err == nil {
		s.saved, s.savedAt = changes, s.config.Clock()
		s.state.Saves++
	} else if reported {
		s.state.LastError = err.Error()
	}
	s.mu.Unlock()
	switch {
	case cancelled:
		s.config.Log.Info("a save was cancelled", "reason", errCancelled)
		return errCancelled
	case err != nil:
		s.config.Log.Error("cannot save the data; the previous file stays", "error", err)
	default:
		s.config.Log.Info("saved", "file", s.config.Options().Filename, "bytes", bytes, "seconds", took.Seconds())
	}
	if reported {
		s.config.OnFault(err)
	}
	return err
}

// write replaces the file, and returns its size. The file holds the data as of
// the call to atMoment.
func (s *Saver) write(ctx context.Context, atMoment func()) (bytes int64, err error) {
	o := s.config.Options()
	w := syncingWriter{syncAtEnd: !o.Incremental}
	err = replaceFile(filepath.Join(s.config.Dir, o.Filename), snapshotPerm, func(file *os.File) error {
		w.file = file
		return s.config.Snapshots.Write(ctx, &w, SnapshotOptions{At: atMoment, Replication: s.config.Replication})
	})
	return w.bytes, err
}

// Saving reports whether a save is running.
func (s *Saver) Saving() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.saving
}

// State returns the numbers for INFO, except those about loading.
func (s *Saver) State() command.PersistenceState {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.state
	state.Saving, state.CurrentSeconds, state.LastSaveSeconds = s.saving, -1, s.savedAt.Unix()
	state.Changes = s.config.Changes() - s.saved
	if s.saving {
		state.CurrentSeconds = int64(s.config.Clock().Sub(s.tried).Seconds())
		state.SavedKeys, state.AllKeys = s.config.Snapshots.Progress()
	}
	return state
}
