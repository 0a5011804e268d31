package server

import (
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// SavingConfig holds the parameters of the snapshot file.
type SavingConfig struct {
	Points      []SavePoint // conditions for automatic saves; empty: the data are saved only on request
	Filename    string
	Compression bool
	Checksum    bool
	Incremental bool // the file is synced several times while it is being written
	StopWrites  bool // writes are refused after a failed save, until a save succeeds
	// For tests: how long to pause after each key when a snapshot is written or
	// loaded.
	SavePauseMicros, LoadPauseMicros int

	defaultPoints bool // Points are those of ProgramConfig
}

// SavePoint is a condition for an automatic save: at least Changes changes were
// made, and more than Seconds seconds have passed since the last save.
type SavePoint struct{ Seconds, Changes int64 }

// Saving returns the current parameters of the snapshot file.
func (s *Server) Saving() SavingConfig { return s.config.Load().Saving }

// getSavePoints returns the value of the "save" parameter.
func getSavePoints(c *Config) string {
	words := make([]string, 0, 2*len(c.Saving.Points))
	for _, p := range c.Saving.Points {
		words = append(words, strconv.FormatInt(p.Seconds, 10), strconv.FormatInt(p.Changes, 10))
	}
	return strings.Join(words, " ")
}

func setSavePoints(c *Config, v string) error {
	c.Saving.Points = nil
	return addSavePoints(c, v)
}

// addSavePoints adds save points, as each --save on a command line does. An
// empty value removes the earlier ones, and the first value replaces the default.
func addSavePoints(c *Config, v string) error {
	words := strings.Fields(v)
	if len(words) == 0 || c.Saving.defaultPoints {
		c.Saving.Points = nil
		c.Saving.defaultPoints = false
	}
	points := slices.Clone(c.Saving.Points)
	for pair := range slices.Chunk(words, 2) {
		if len(pair) < 2 {
			return errSavePoints
		}
		seconds, err := strconv.ParseInt(pair[0], 10, 64)
		changes, errChanges := strconv.ParseInt(pair[1], 10, 64)
		if err != nil || errChanges != nil || seconds < 1 || changes < 0 {
			return errSavePoints
		}
		points = append(points, SavePoint{seconds, changes})
	}
	c.Saving.Points = points
	return nil
}

//lint:ignore ST1005 the text must match Redis's error reply
var errSavePoints = errors.New("Invalid save parameters")

func checkDBFilename(v string) error {
	if v == "" || strings.ContainsAny(v, `/\`) {
		return errors.New("dbfilename can't be a path, just a filename")
	}
	return nil
}

// AppendOnlyConfig holds the parameters of the append-only file.
type AppendOnlyConfig struct {
	On             bool
	Folder         string // the folder's name within Config.Dir
	Filename       string
	Fsync          string // sync policy: one of fsyncPolicies
	NoFsyncOnSave  bool   // no sync while a snapshot or a rewrite is being written
	LoadTruncated  bool   // a truncated last command is dropped; if false, the server does not start
	RDBPreamble    bool   // a rewrite stores an RDB file, not commands
	Timestamps     bool
	RewritePercent int // the file is rewritten when it has grown by this percentage; 0: never
	RewriteBytes   int64
}

// fsyncPolicies holds the values of appendfsync.
var fsyncPolicies = []string{"everysec", "always", "no"}

// AppendOnly returns the current parameters of the append-only file.
func (s *Server) AppendOnly() AppendOnlyConfig { return s.config.Load().AppendOnly }

// checkFileName returns a function that checks that a parameter's value is a
// plain file name, not a path.
func checkFileName(parameter string) func(string) error {
	return func(v string) error {
		if v == "" || v == "." || v == ".." || filepath.Base(v) != v || strings.ContainsAny(v, `/\`) {
			return errors.New(parameter + " can't be a path, just a name")
		}
		return nil
	}
}
