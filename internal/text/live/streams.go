package live

import (
	"bytes"
	"io"

	"slotbench/internal/text/human"
)

// Stderr returns the writer for the program's messages.
func (l *Line) Stderr() io.Writer { return &stream{line: l, to: l.stderr, shared: true} }

// Stdout returns the writer for the program's results, which go to w.
func (l *Line) Stdout(w io.Writer) io.Writer {
	return &stream{line: l, to: w, shared: l.Terminal && human.IsTerminal(w), results: true}
}

// stream keeps the line and other output from overwriting each other.
type stream struct {
	line    *Line
	to      io.Writer
	shared  bool // the line is printed there too
	results bool
}

// Fd returns the file descriptor from which package human reads the size of a terminal.
func (s *stream) Fd() uintptr { return human.Descriptor(s.to) }

// Write implements io.Writer.
func (s *stream) Write(text []byte) (int, error) {
	l := s.line
	l.mu.Lock()
	if s.results && l.command != "" { // a pipe may lead to the terminal too, through tee or a pager
		l.command = ""
		l.erase()
	}
	if !s.shared {
		l.mu.Unlock() // a full pipe must not hold up messages
		return s.to.Write(text)
	}
	defer l.mu.Unlock()
	l.erase()
	if len(text) > 0 {
		l.empty = false
		l.midLine = !bytes.HasSuffix(text, []byte("\n"))
	}
	return s.to.Write(text)
}
