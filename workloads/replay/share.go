package replay

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Share limits this trace to the streams i for which i%of == index. Other
// machines run the other streams. Each machine reads the whole trace, so that
// the requests do not depend on the number of machines. Call Share before
// Start.
func (t *Trace) Share(index, of int) { t.index, t.of = index, of }

// owns reports whether this machine runs the given stream.
func (t *Trace) owns(stream int) bool { return t.of == 0 || stream%t.of == t.index }

// Reading holds the progress of a trace on one of the machines that share it.
type Reading struct {
	Counts Counts
	Ops    []string
	Fault  string // error that ended the reading early, or ""
}

// Reading returns the progress so far.
func (t *Trace) Reading() Reading {
	counts, err := t.Counts()
	r := Reading{Counts: counts, Ops: t.Ops()}
	if err != nil {
		r.Fault = err.Error()
	}
	return r
}

// Take adds the counts of another machine to a trace that this machine does not
// read. All machines read the same files, so their faults count only once.
func (t *Trace) Take(r Reading) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all, c := &t.counts, &r.Counts
	t.ended.Store(c.Ended && (t.ended.Load() || !t.taken))
	t.taken = true
	all.Format = c.Format
	all.Dealt += c.Dealt
	all.Read, all.SpanNanos = max(all.Read, c.Read), max(all.SpanNanos, c.SpanNanos)
	all.OutOfOrder, all.Crowded = max(all.OutOfOrder, c.OutOfOrder), max(all.Crowded, c.Crowded)
	if c.Bad > all.Bad {
		all.Bad, all.Faults = c.Bad, c.Faults
	}
	for kind, n := range c.Skipped {
		all.Skipped[kind] = max(all.Skipped[kind], n)
	}
	for _, d := range c.Departures {
		if row := all.departure(d); d.Requests > row.Requests {
			*row = d
		}
	}
	for how, n := range c.Altered {
		all.Altered[how] = max(all.Altered[how], n)
	}
	t.late.Add(c.Late)
	t.lateNanos.Store(max(t.lateNanos.Load(), c.LateNanos))
	if len(r.Ops) > len(t.ops) {
		t.ops = r.Ops
	}
	if t.err == nil && r.Fault != "" {
		t.err = errors.New(r.Fault)
	}
}

// File identifies a file of the trace, which must be the same on other
// machines.
type File struct {
	Path  string // absolute path
	Bytes int64
}

// Locate returns the files with absolute paths, so that other machines can find
// them. It returns an error for inputs that only this machine can read, such as
// pipes.
func (o Options) Locate() ([]File, error) {
	var files []File
	for _, name := range o.Files {
		info, err := os.Stat(name)
		if name == "-" || err == nil && !info.Mode().IsRegular() {
			return nil, fmt.Errorf("trace %s: a run on several machines needs the trace in a file", name)
		}
		if err != nil {
			return nil, err
		}
		path, err := filepath.Abs(name)
		if err != nil {
			return nil, err
		}
		files = append(files, File{path, info.Size()})
	}
	return files, nil
}

// Compare returns an error if the files on this machine differ from the files
// on another machine. The error describes the difference.
func Compare(files []File) error {
	for _, f := range files {
		info, err := os.Stat(f.Path)
		switch {
		case err != nil:
			return fmt.Errorf("each machine needs the trace at the same path: %w", err)
		case info.Size() != f.Bytes:
			return fmt.Errorf("%s has %d bytes here, but %d on the machine that starts the run: all need the same trace", f.Path, info.Size(), f.Bytes)
		}
	}
	return nil
}
