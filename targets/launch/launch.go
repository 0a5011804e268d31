// Package launch runs server processes that end with the program that launched
// them, even if that program is killed. A Network cuts launched servers off
// from each other.
//
// Each server has a guard, which is another process of this program, started
// with GuardArg. The guard creates the server's working folder, starts the
// server in its own process group, and reads commands ("orders") from a pipe.
// The pipe is closed when the launcher ends for any reason. The guard then
// kills the server, even if a signal has stopped it, and removes the folder. If
// the guard itself is killed, Linux also kills the server, but the folder
// remains.
//
//	launcher ──orders──▶ guard ──starts, signals──▶ server
//	         ◀─reports──       ◀──────ends─────────
//	         ◀───────────── output ────────────────
//
// The package keeps the last lines of a server's output, which explain a failed
// start. Servers that will hold a user's data get a password; see Privacy.
package launch

import (
	"bytes"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
)

// GuardArg is the argument that makes this program a guard. The main function
// of every program that launches servers must begin with
//
//	if len(os.Args) > 1 && os.Args[1] == launch.GuardArg {
//		os.Exit(launch.Guard())
//	}
const GuardArg = "guard-a-launched-server"

// Timeouts and retry limits for launched servers.
const (
	// DefaultGrace is how long a server is given to exit after SIGTERM.
	DefaultGrace = 3 * time.Second
	// guardTimeout is the longest wait for a guard's reply.
	guardTimeout = 10 * time.Second
	// portTries is the number of ports that are tried for a server. Another
	// process may take a free port before the server does.
	portTries = 8
)

// yieldingNice is the nice value of a server that has a lower priority than its
// launcher. It gives the server a tenth of the launcher's weight. That is still
// enough to run on a busy machine.
const yieldingNice = 10

// The file descriptors of a guard's pipes, which follow standard error. The
// last two exist only if Spec.Input and Spec.Output are set.
const (
	ordersFD  = 3
	reportsFD = 4
	inputFD   = 5
	outputFD  = 6
)

// Spec describes a server to launch.
type Spec struct {
	Path string   // path of the server, or a name to search in PATH
	Args []string // arguments of the server
	// Own is the number of leading Args that only make Path act as a server. The
	// server of Process.Upgrade is started without them.
	Own   int
	CPUs  []int         // CPUs that the server may run on; nil means any
	Yield bool          // whether the launcher has priority over the server on a shared CPU
	Grace time.Duration // time between SIGTERM and SIGKILL; 0 means DefaultGrace
	Dir   string        // working folder of the server; "" means a new one, which is removed at the end
	// Files holds the contents of files in the working folder, by name. They are written
	// before each start, and only their owner can read them.
	Files map[string]string
	// Input and Output, if not nil, become the standard input and output of
	// the server. Such a server cannot be restarted. The caller closes its
	// copies after Start.
	Input, Output *os.File

	guard string // replaces this program as the guard in tests
}

// order tells a guard to start the server, or to send it a signal.
type order struct {
	Path   string            `json:"path,omitempty"` // starts the server if not ""
	Args   []string          `json:"args,omitempty"`
	CPUs   []int             `json:"cpus,omitempty"`
	Yield  bool              `json:"yield,omitempty"`
	Dir    string            `json:"dir,omitempty"`
	Files  map[string]string `json:"files,omitempty"`
	Piped  bool              `json:"piped,omitempty"`  // the server's standard input and output are inputFD and outputFD
	Signal syscall.Signal    `json:"signal,omitempty"` // signal to send, or 0 to start the server
}

// report is a guard's reply to an order, or its message that the server has
// ended.
type report struct {
	Ended bool   `json:"ended,omitempty"`
	PID   int    `json:"pid,omitempty"`   // process id of the started server
	Text  string `json:"text,omitempty"`  // how the server ended
	Error string `json:"error,omitempty"` // why the order failed
}

// Limits on the output that a tail keeps.
const (
	maxTailLines = 40
	maxTailBytes = 400 // largest stored length of a line
)

// tail is a writer that stores the last lines of its input.
type tail struct {
	mu      sync.Mutex
	lines   []string      // complete lines with their newlines, the oldest first
	partial []byte        // the last, incomplete line
	marked  chan struct{} // receives a value for each endMark; may be nil
}

// endMark is the line that the guard adds to the output when the server has
// ended. Output and reports travel through different pipes, so only the mark
// tells the launcher that it has read the server's last words.
const endMark = "\x00slotbench: the server has ended"

// Write adds output. It never fails.
func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for rest := p; len(rest) > 0; {
		line, after, whole := bytes.Cut(rest, []byte{'\n'})
		room := maxTailBytes - len(t.partial)
		t.partial = append(t.partial, line[:min(len(line), room)]...)
		switch {
		case whole && string(t.partial) == endMark:
			t.mark()
		case whole:
			t.lines = append(t.lines, strings.TrimRight(string(t.partial), "\r")+"\n")
			t.lines, t.partial = t.lines[max(0, len(t.lines)-maxTailLines):], t.partial[:0]
		}
		rest = after
	}
	return len(p), nil
}

// mark drops an endMark and reports it. The guard begins a new line before the
// mark, which leaves an empty line if the server had ended its last one.
func (t *tail) mark() {
	t.partial = t.partial[:0]
	if n := len(t.lines); n > 0 && t.lines[n-1] == "\n" {
		t.lines = t.lines[:n-1]
	}
	select {
	case t.marked <- struct{}{}:
	default:
	}
}

// clear drops the stored lines.
func (t *tail) clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lines = nil
}

// String returns the stored lines. They include the last line, even if it is
// incomplete.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.Join(t.lines, "") + string(t.partial)
}
