// Package script runs Lua scripts as Redis does. It contains the engine, the
// sandbox, the libraries for scripts, and the conversions between Lua and the
// protocol. A script runs commands through its Host, so the package has no
// access to keys and slots. The package opens no file or socket, and reads the
// time only from Config.Clock.
package script

import (
	"crypto/sha1"
	"encoding/hex"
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
	// scripts.
	maxIdleStates = 16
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

	mu     sync.RWMutex
	byHash map[string]*Script // by SHA1 in lower case
	byText map[string]*Script
	byAge  []*Script // scripts in the order in which they were added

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
	return &Engine{config: config, byHash: map[string]*Script{}, byText: map[string]*Script{}}
}

// Find returns the cached script with the given text, or nil if there is none.
func (e *Engine) Find(text []byte) *Script {
	e.mu.RLock()
	s := e.byText[string(text)]
	e.mu.RUnlock()
	return s
}

// Lookup returns the cached script with the given SHA1, or nil if there is
// none. The hash is hexadecimal, in upper or lower case.
func (e *Engine) Lookup(hash []byte) *Script {
	var lower [2 * sha1.Size]byte
	if len(hash) != len(lower) {
		return nil
	}
	for i, b := range hash {
		if b >= 'A' && b <= 'Z' {
			b += 'a' - 'A'
		}
		lower[i] = b
	}
	e.mu.RLock()
	s := e.byHash[string(lower[:])]
	e.mu.RUnlock()
	return s
}

// Load compiles a script and adds it to the cache. keep is set for SCRIPT LOAD,
// whose scripts stay in the cache until Flush is called. If compiling fails,
// the error message is the reply to the client.
func (e *Engine) Load(text []byte, keep bool) (*Script, error) {
	s := e.Find(text)
	if s == nil {
		var err error
		if s, err = compile(string(text)); err != nil {
			return nil, err
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if other := e.byText[s.text]; other != nil {
		s = other
	} else {
		e.byText[s.text], e.byHash[s.Hash] = s, s
		e.byAge = append(e.byAge, s)
	}
	s.kept = s.kept || keep
	e.makeRoom()
	return s, nil
}

// makeRoom evicts the oldest scripts loaded by EVAL if the cache has too many
// scripts.
func (e *Engine) makeRoom() {
	for len(e.byHash) > MaxCachedScripts && len(e.byAge) > 0 {
		oldest := e.byAge[0]
		e.byAge = e.byAge[1:]
		if !oldest.kept {
			delete(e.byHash, oldest.Hash)
			delete(e.byText, oldest.text)
		}
	}
}

// Flush removes all scripts from the cache.
func (e *Engine) Flush() {
	e.mu.Lock()
	e.byHash, e.byText, e.byAge = map[string]*Script{}, map[string]*Script{}, nil
	e.mu.Unlock()
	e.flushes.Add(1)
	e.idleMu.Lock()
	idle := e.idle
	e.idle = nil
	e.idleMu.Unlock()
	for _, r := range idle {
		r.close()
	}
}

// Cached returns the number of cached scripts and the total size of their sources.
func (e *Engine) Cached() (scripts int, bytes int64) {
	e.mu.RLock()
	defer e.mu.RUnlock()
	for text := range e.byText {
		bytes += int64(len(text))
	}
	return len(e.byHash), bytes
}

// hashOf returns the SHA1 of a string in hexadecimal.
func hashOf(text string) string {
	sum := sha1.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}

// Runner returns a Runner that can run a script. Call its Release method
// afterwards.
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
