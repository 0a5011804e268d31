// Package script runs Lua scripts as Redis does. It contains the engine, the
// sandbox, the libraries for scripts, and the conversions between Lua and the
// protocol. A script runs commands through its Host, so the package has no
// access to keys and slots. The package opens no file or socket, and reads the
// time only from Config.Clock.
package script

import (
	"sync"
	"sync/atomic"
)

// The limits of the engine.
const (
	// MaxScriptBytes is the maximum length of a script.
	MaxScriptBytes = 4 << 20
	// MaxCachedScripts is the maximum number of scripts in the cache. If there
	// are more, the oldest scripts loaded by EVAL are evicted; those loaded by
	// SCRIPT LOAD stay.
	MaxCachedScripts = 20_000
	// maxIdleStates is the maximum number of Lua states that are kept for later
	// scripts: one for each event loop of the largest server. States are created
	// only for scripts that run at the same time.
	maxIdleStates = 128
	// maxStateFunctions is the maximum number of scripts that one Lua state keeps
	// as functions.
	maxStateFunctions = 1250
	// maxReuses is the number of scripts after which a Lua state is replaced,
	// to free the memory that scripts have left in it.
	maxReuses = 100_000
)

// Host connects a script to the server.
type Host interface {
	// Call runs a command, and appends the reply to out. proto is the protocol
	// version of the reply. args are valid until Call returns. wrote reports
	// whether the command may have changed data.
	Call(args [][]byte, proto int, out []byte) (reply []byte, wrote bool)
	// Allowed reports whether the client may run a command. known reports
	// whether the command exists.
	Allowed(args [][]byte) (allowed, known bool)
	// Log writes a line to the server's log.
	Log(level LogLevel, line string)
}

// LogLevel is the importance of a line that a script writes to the log.
type LogLevel int

// The constants redis.LOG_DEBUG and so on have these values.
const (
	LogDebug LogLevel = iota
	LogVerbose
	LogNotice
	LogWarning
)

// Config holds the parameters of an Engine.
type Config struct {
	// Clock returns the time of a monotonic clock in nanoseconds.
	Clock func() int64
	// LoopNanos is how long a script may run in Start. After
	// that, Start returns, and Finish runs the rest. 0 means 100 microseconds.
	LoopNanos int64
	// MemoryBytes limits the memory of a script: the script ends when the
	// process's heap has grown by more than this. 0 means 512 MiB.
	MemoryBytes int64
	// Done is closed when the server shuts down. This ends long scripts.
	Done <-chan struct{}
	// Version is the value of redis.REDIS_VERSION.
	Version string
	// VersionNumber is the value of redis.REDIS_VERSION_NUM.
	VersionNumber int
}

// Engine holds compiled scripts, and Lua states that are ready for a script.
// Any goroutine may call its methods.
type Engine struct {
	config Config

	cache

	states  atomic.Int64 // number of Lua states that were created so far
	flushes atomic.Int64 // number of calls to Flush; Lua states created before the latest call are not reused

	idleMu sync.Mutex
	idle   []*Runner
}

// NewEngine returns an engine without scripts.
func NewEngine(config Config) *Engine {
	if config.LoopNanos == 0 {
		config.LoopNanos = 100_000
	}
	if config.MemoryBytes == 0 {
		config.MemoryBytes = 512 << 20
	}
	return &Engine{config: config}
}

// Flush removes all scripts from the cache.
func (e *Engine) Flush() {
	e.cache.clear()
	e.flushes.Add(1)
	e.idleMu.Lock()
	idle := e.idle
	e.idle = nil
	e.idleMu.Unlock()
	for _, r := range idle {
		r.close()
	}
}

// Runner returns a Runner that can run a script. Call its Release method
// afterwards. Both take a lock, so an event loop keeps its Runner from one
// script to the next.
func (e *Engine) Runner() *Runner {
	e.idleMu.Lock()
	if n := len(e.idle); n > 0 {
		r := e.idle[n-1]
		e.idle = e.idle[:n-1]
		e.idleMu.Unlock()
		return r
	}
	e.idleMu.Unlock()
	return newRunner(e)
}

// Release returns the Runner to the engine, which keeps it for another script
// or closes it.
func (r *Runner) Release() {
	e := r.engine
	e.idleMu.Lock()
	kept := !r.Stale() && len(e.idle) < maxIdleStates
	if kept {
		e.idle = append(e.idle, r)
	}
	e.idleMu.Unlock()
	if !kept {
		r.close()
	}
}
