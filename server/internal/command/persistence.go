package command

import (
	"errors"
	"fmt"

	"slotbench/server/internal/command/handler"
)

// Persistence reads and writes the snapshot file of the node. Any goroutine may
// call its methods.
type Persistence interface {
	// Save writes all data to the file. It returns when the file is on disk.
	Save() error
	// BeginSave starts to write all data in the background. If another snapshot
	// is being written, it returns ErrSnapshot. If `later` is true, the save
	// then begins after that snapshot.
	BeginSave(later bool) error
	// Emptied must be called after FLUSHALL. If the server has save points, it
	// writes the data, so that the deleted keys do not return after a restart.
	// If `wait` is true, it returns only when the data are on disk. It does not
	// wait if the append-only file is on, since that file contains the
	// FLUSHALL.
	Emptied(wait bool)
	// Finish must be called before the server exits. It writes the data if the
	// server has save points. If `always` is true, it saves even without save
	// points. If `never` is true, it does not save.
	Finish(always, never bool) error
	State() PersistenceState
}

// Persistence returns these errors. Commands map them to specific replies.
var (
	ErrSaving   = errors.New("a save is in progress")
	ErrSnapshot = errors.New("another snapshot is being written")
)

// PersistenceState holds the state of the snapshot file.
type PersistenceState struct {
	Loading         *LoadingState // progress of loading; nil: the server is not loading data
	Saving          bool
	Changes         int64 // number of changes since the last save
	LastSaveSeconds int64 // Unix time of the last save
	LastFailed      bool
	LastError       string // why the last save failed; "": it did not fail
	LastSeconds     int64  // duration of the last save; -1: there was none
	CurrentSeconds  int64  // duration of the running save so far; -1: there is none
	Saves           int64
	SavedKeys       int64 // number of keys that the running save has written
	AllKeys         int64
	LoadedKeys      int64 // number of keys that were loaded at startup
	DueKeys         int64 // number of keys that were not loaded, since they had expired
}

// LoadingState holds the progress of loading a file.
type LoadingState struct {
	BeganSeconds int64 // Unix time when loading began
	TotalBytes   int64 // size of the file; 0: unknown
	LoadedBytes  int64
	UsedMemory   int64 // memory that the server used when it wrote the file
	Seconds      int64 // duration so far
}

// persistenceCommands returns the commands that save the data, such as BGSAVE.
func persistenceCommands() []Command {
	return []Command{
		{Name: "save", Arity: 1, Flags: Admin | NoScript | NoAsyncLoading | NoMulti | OffLoop, Run: save},
		{Name: "bgsave", Arity: -1, Flags: Admin | NoScript | NoAsyncLoading, Run: saveInBackground},
		{Name: "lastsave", Arity: 1, Flags: Loading | Stale | Fast, Run: lastSave, Categories: "admin dangerous"},
		{Name: "bgrewriteaof", Arity: 1, Flags: Admin | NoScript | NoAsyncLoading, Run: rewriteAppendOnly},
	}
}

const errNoSnapshots = "ERR this node has no snapshot file"

func save(c *Context) {
	if c.Persistence == nil {
		c.Error(errNoSnapshots)
		return
	}
	switch err := c.Persistence.Save(); {
	case errors.Is(err, ErrSaving):
		c.Error("ERR Background save already in progress")
	case err != nil:
		c.Errorf("ERR cannot save the data: %v", err)
	default:
		c.OK()
	}
}

func saveInBackground(c *Context) {
	later := len(c.Args) == 2 && handler.IsWord(c.Args[1], "schedule")
	switch {
	case len(c.Args) > 1 && !later:
		c.Error(handler.ErrSyntax)
		return
	case c.Persistence == nil:
		c.Error(errNoSnapshots)
		return
	}
	later = later || c.mode == InTransaction
	switch err := c.Persistence.BeginSave(later); {
	case errors.Is(err, ErrSaving):
		c.Error("ERR Background save already in progress")
	case errors.Is(err, ErrSnapshot) && later:
		c.Simple("Background saving scheduled")
	case errors.Is(err, ErrSnapshot):
		c.Error("ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible.")
	case err != nil:
		c.Errorf("ERR cannot save the data: %v", err)
	default:
		c.Simple("Background saving started")
	}
}

// saveEmptied must be called after commands have run and their slots are
// unlocked. If one of them was FLUSHALL, it calls Persistence.Emptied.
func (c *Context) saveEmptied(wait bool) {
	if c.ownUnit.emptied {
		c.ownUnit.emptied = false
		if c.Persistence != nil {
			c.Persistence.Emptied(wait)
		}
	}
}

func lastSave(c *Context) { c.Int(c.persistenceState().LastSaveSeconds) }

func (c *Context) persistenceState() PersistenceState {
	if c.Persistence == nil {
		return PersistenceState{LastSeconds: -1, CurrentSeconds: -1}
	}
	return c.Persistence.State()
}

// infoPersistence writes the persistence section of INFO. Redis saves in a
// child process. This server does not, so the fields about the child are 0.
func infoPersistence(p *infoPage) {
	s := p.persistenceState()
	p.lines(
		"loading", handler.BoolToInt(s.Loading != nil),
		"async_loading", 0,
		"current_cow_peak", 0,
		"current_cow_size", 0,
		"current_cow_size_age", 0,
		"current_fork_perc", fmt.Sprintf("%.2f", 100*share(s.SavedKeys, max(1, s.AllKeys))),
		"current_save_keys_processed", s.SavedKeys,
		"current_save_keys_total", s.AllKeys,
		"rdb_changes_since_last_save", s.Changes,
		"rdb_bgsave_in_progress", handler.BoolToInt(s.Saving),
		"rdb_last_save_time", s.LastSaveSeconds,
		"rdb_last_bgsave_status", okUnless(s.LastFailed),
	)
	if s.LastFailed {
		p.line("rdb_last_bgsave_error", s.LastError)
	}
	p.lines(
		"rdb_last_bgsave_time_sec", s.LastSeconds,
		"rdb_current_bgsave_time_sec", s.CurrentSeconds,
		"rdb_saves", s.Saves,
		"rdb_last_cow_size", 0,
		"rdb_last_load_keys_expired", s.DueKeys,
		"rdb_last_load_keys_loaded", s.LoadedKeys,
	)
	infoAppendOnly(p)
	if s.Loading != nil {
		infoLoading(p, s.Loading)
	}
}

// infoLoading writes the INFO lines that appear while the server is loading its
// data.
func infoLoading(p *infoPage, l *LoadingState) {
	left := int64(1)
	if l.LoadedBytes > 0 {
		left = l.Seconds * max(0, l.TotalBytes-l.LoadedBytes) / l.LoadedBytes
	}
	p.lines(
		"loading_start_time", l.BeganSeconds,
		"loading_total_bytes", l.TotalBytes,
		"loading_rdb_used_mem", l.UsedMemory,
		"loading_loaded_bytes", l.LoadedBytes,
		"loading_loaded_perc", fmt.Sprintf("%.2f", 100*share(l.LoadedBytes, l.TotalBytes)),
		"loading_eta_seconds", left,
	)
}
