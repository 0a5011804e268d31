package launch

import (
	"bytes"
	"strings"
	"sync"
)

// The limits of a tail.
const (
	maxTailLines = 40
	maxTailBytes = 400 // largest stored length of a line
)

// tail is a writer that stores the last lines of its input.
type tail struct {
	mu      sync.Mutex
	lines   []string // complete lines with their newlines, the oldest first
	partial []byte   // the last, incomplete line
}

// Write adds output. It never fails.
func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for rest := p; len(rest) > 0; {
		line, after, whole := bytes.Cut(rest, []byte{'\n'})
		room := maxTailBytes - len(t.partial)
		t.partial = append(t.partial, line[:min(len(line), room)]...)
		if whole {
			t.lines = append(t.lines, strings.TrimRight(string(t.partial), "\r")+"\n")
			t.lines, t.partial = t.lines[max(0, len(t.lines)-maxTailLines):], t.partial[:0]
		}
		rest = after
	}
	return len(p), nil
}

// String returns the stored lines. They include the last line, even if it is
// incomplete.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.Join(t.lines, "") + string(t.partial)
}
