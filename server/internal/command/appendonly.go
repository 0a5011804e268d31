package command

import (
	"errors"

	"slotbench/server/internal/command/handler"
)

// AppendOnly gives commands access to the node's append-only file. Any goroutine
// may call the methods.
type AppendOnly interface {
	// Rewrite starts replacing the file with a shorter one. If a snapshot is
	// being written, Rewrite returns later = true, and the rewrite starts after
	// the snapshot. If a rewrite is already running, Rewrite returns
	// ErrRewriting.
	Rewrite() (later bool, err error)
	// Reload deletes all keys and loads the keys from the file. It works even
	// if the node has stopped writing to the file. If there is no file, Reload
	// changes nothing and returns ErrNoAppendOnly. Do not call it on an event
	// loop.
	Reload() error
	// Store writes the changes so far to the file, if that is on. It returns an
	// error if some of them are not there.
	Store() error
	State() AppendOnlyState
}

// Commands translate these errors from AppendOnly into their own messages.
var (
	ErrRewriting    = errors.New("the append-only file is being rewritten")
	ErrNoAppendOnly = errors.New("there is no append-only file")
)

// AppendOnlyState holds the state of the append-only file.
type AppendOnlyState struct {
	On                    bool
	Rewriting             bool
	Scheduled             bool  // a rewrite starts when the running snapshot ends
	LastRewriteSeconds    int64 // duration of the last rewrite; -1: there was none
	CurrentRewriteSeconds int64 // duration of the running rewrite; -1: there is none
	LastRewriteFailed     bool
	Rewrites, Failures    int64 // Failures is reset by each successful rewrite
	Fault                 string
	Bytes, BaseBytes      int64 // size of the file now, and after the last rewrite
	BufferBytes           int64 // size of the changes that are not yet written to the file
	Syncing               bool
	DelayedWrites         int64 // number of writes that a slow sync has delayed
}

func rewriteAppendOnly(c *Context) {
	if c.AppendOnly == nil {
		c.Error("ERR this node has no append-only file")
		return
	}
	switch later, err := c.AppendOnly.Rewrite(); {
	case errors.Is(err, ErrRewriting):
		c.Error("ERR Background append only file rewriting already in progress")
	case err != nil:
		c.Error("ERR Can't execute an AOF background rewriting. Please check the server logs for more information.")
	case later:
		c.Simple("Background append only file rewriting scheduled")
	default:
		c.Simple("Background append only file rewriting started")
	}
}

func (c *Context) appendOnlyState() AppendOnlyState {
	if c.AppendOnly == nil {
		return AppendOnlyState{LastRewriteSeconds: -1, CurrentRewriteSeconds: -1}
	}
	return c.AppendOnly.State()
}

// infoAppendOnly writes the lines about the append-only file to INFO's
// persistence section. As in Redis, two lines about modules are among them.
func infoAppendOnly(p *infoPage) {
	s := p.appendOnlyState()
	p.lines(
		"aof_enabled", handler.BoolToInt(s.On),
		"aof_rewrite_in_progress", handler.BoolToInt(s.Rewriting),
		"aof_rewrite_scheduled", handler.BoolToInt(s.Scheduled),
		"aof_last_rewrite_time_sec", s.LastRewriteSeconds,
		"aof_current_rewrite_time_sec", s.CurrentRewriteSeconds,
		"aof_last_bgrewrite_status", okUnless(s.LastRewriteFailed),
		"aof_rewrites", s.Rewrites,
		"aof_rewrites_consecutive_failures", s.Failures,
		"aof_last_write_status", okUnless(s.Fault != ""),
	)
	if s.Fault != "" {
		p.line("aof_last_write_error", s.Fault)
	}
	p.lines("aof_last_cow_size", 0, "module_fork_in_progress", 0, "module_fork_last_cow_size", 0)
	if s.On {
		p.lines(
			"aof_current_size", s.Bytes,
			"aof_base_size", s.BaseBytes,
			"aof_pending_rewrite", 0,
			"aof_buffer_length", s.BufferBytes,
			"aof_pending_bio_fsync", handler.BoolToInt(s.Syncing),
			"aof_delayed_fsync", s.DelayedWrites,
		)
	}
}
