package preflight

import (
	"context"
	"regexp"
	"slices"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/known"
	"slotbench/results"
)

// Line describes a command line of another benchmark program. Such programs leave their
// keys, and their guides load a server with one line and measure it with the next. So a
// line needs neither --allow-data nor --overwrite in three cases:
//
//   - It only reads.
//   - The server is empty.
//   - A receipt shows that earlier lines have written all keys of the database.
//
// A name proves nothing: an application may have a key named myset too. The keys of earlier
// lines are protected from eviction like any others.
type Line struct {
	// IsTestLibrary reports whether the code of a function library is what the programs load in
	// their own tests. Nothing of the user's is lost if a line replaces that.
	IsTestLibrary func(code string) bool
	// Writes holds regular expressions for the keys that the line writes.
	Writes []string
}

// leftovers is what a line has found in its database. It is zero if some keys may be an application's.
type leftovers struct {
	receipt *receipt       // shows that earlier lines have written the keys
	names   *regexp.Regexp // matches all keys
}

// line returns the Line that the run is a part of, or nil.
func (r *Run) line() *Line {
	if r.Earlier == nil {
		return nil
	}
	return r.Earlier.line
}

// lineOnlyReads reports whether the run is a part of a Line, and changes nothing. Messages
// reach an application's subscribers, so they count as a change.
func (s *Statement) lineOnlyReads() bool {
	w := s.run.Workload
	publishes := slices.Contains(w.Commands(), "PUBLISH") || slices.Contains(w.Commands(), "SPUBLISH")
	return s.run.line() != nil && !s.Writes && !publishes && !MayMakeObjects(w)
}

// isTestLibrary reports whether the run is a part of a Line, and an object that exists is, on
// every node that has it, the library of the programs' own tests.
func (r *Run) isTestLibrary(o Object) bool {
	line := r.line()
	return line != nil && o.Kind == library &&
		!slices.ContainsFunc(o.found, func(code string) bool { return !line.IsTestLibrary(code) })
}

// findLeftovers reports whether the run is a part of a Line whose database holds only keys
// that the line may change without consent.
func (s *Statement) findLeftovers(ctx context.Context) bool {
	r, e := s.run, s.run.Earlier
	keys, uncounted := s.others.Beside.Get()
	switch {
	case r.line() == nil || uncounted != nil || s.lineOnlyReads():
		return false
	case keys == 0: // keys in other databases show that the server is in use
		return s.others.Finding() == ""
	}
	e.mu.Lock()
	found := e.leftovers
	e.mu.Unlock()
	if found == nil {
		found = s.examineKeys(ctx)
		e.mu.Lock()
		e.leftovers = found
		e.mu.Unlock()
		return found.names != nil
	}
	if found.names == nil {
		return false
	}
	// The line has seen all keys once. For one that has come since, the first pages must do.
	other, _ := s.otherThan(ctx, found.names, firstPagesKeys).Get()
	return other == nil
}

// examineKeys looks for a receipt, and checks that it covers the names of all keys.
func (s *Statement) examineKeys(ctx context.Context) *leftovers {
	kept := readReceipt(ctx, s.run.Earlier.receipts, s.run.Target)
	if kept == nil {
		return &leftovers{}
	}
	names, err := kept.pattern()
	if err != nil {
		return &leftovers{}
	}
	if other, err := s.otherThan(ctx, names, 0).Get(); other != nil || err != nil {
		return &leftovers{}
	}
	return &leftovers{receipt: kept, names: names}
}

// otherThan returns a key that has none of the names, and that no earlier run of the line
// has written.
func (s *Statement) otherThan(ctx context.Context, names *regexp.Regexp, limit int64) known.Value[*string] {
	finder := newFinder(s.run.Target, s.pace(false)) // it stops at the first key that is not a benchmark's
	defer finder.close()
	finder.isOwn = func(key string) bool { return names.MatchString(key) || s.run.Earlier.wrote(key) }
	return known.Of(finder.scan(ctx, "", limit))
}

// CountWrites notes the servers' counts of writes before the first run of a Line. It must be
// called before the keys are counted, so that a write shows in one of the two counts.
func (e *Earlier) CountWrites(ctx context.Context, target targetstate.Target) {
	if e == nil || e.line == nil || len(e.line.Writes) == 0 {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.counted {
		return
	}
	e.counted = true
	if before, err := askWrites(ctx, e.receipts, target); err == nil {
		e.expected = before.writes
	}
}

// WriteReceipt notes after a run of a Line that lines have written all keys of the database,
// if that is so. operations are those of the run's record.
func (e *Earlier) WriteReceipt(ctx context.Context, s *Statement, operations []results.Operation) {
	if e == nil || e.line == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.expected != nil && !e.expected.addRun(s.run.Workload, operations) {
		e.expected = nil
	}
	if e.expected == nil || !s.Writes {
		return
	}
	names := e.line.Writes
	switch {
	case e.wasEmpty:
	case s.ofBenchmarks && e.leftovers != nil && e.leftovers.receipt != nil:
		names = union(names, e.leftovers.receipt.Names)
	default:
		return
	}
	_ = writeReceipt(ctx, e.receipts, s.run.Target, names, e.expected) // without it, the next line asks
}
