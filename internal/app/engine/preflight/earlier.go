package preflight

import (
	"context"
	"slices"
	"strings"
	"sync"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/walk"
)

// Earlier holds what the earlier runs of one command have left on a target, as the
// tests of a redis-benchmark line do. A later run may change that without consent,
// since it is the command's own. For everything else, it needs its own consent. A nil
// Earlier holds nothing.
type Earlier struct {
	mu         sync.Mutex
	begun      bool
	wasEmpty   bool // the database had no keys before the first run
	literals   []string
	beginnings []string
	objects    []string // the descriptions of Objects

	line     *Line  // nil if the command is no line of another program
	receipts string // the folder of the receipts; "": there is none
	// leftovers describes the keys that were there before the first run. It is nil until a
	// run needs to know.
	leftovers *leftovers
	// expected holds the servers' counts of writes before the line looked at their keys, plus
	// the writes of its runs. It is nil if either is unknown.
	expected writeCounts
	counted  bool // the line has asked the servers for their counts
}

// NewEarlier returns the Earlier of a command that has not begun. line may be nil.
func NewEarlier(line *Line, receiptFolder string) *Earlier {
	return &Earlier{line: line, receipts: receiptFolder}
}

// Add records a run that has been allowed to begin.
func (e *Earlier) Add(s *Statement) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.begun {
		e.begun = true
		e.wasEmpty = known.Same(s.others.Beside, known.Is[int64](0))
	}
	reach := s.run.Workload.Reach()
	e.literals = union(e.literals, reach.Literals)
	e.beginnings = union(e.beginnings, reach.Beginnings)
	for _, object := range s.Objects {
		e.objects = union(e.objects, []string{object.String()})
	}
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// wrote reports whether a key has one of the names that the earlier runs write.
func (e *Earlier) wrote(key string) bool {
	if e == nil {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Contains(e.literals, key) ||
		slices.ContainsFunc(e.beginnings, func(beginning string) bool { return strings.HasPrefix(key, beginning) })
}

// made reports whether an earlier run has created an object.
func (e *Earlier) made(object Object) bool {
	if e == nil {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Contains(e.objects, object.String())
}

// foundEmpty reports whether there were earlier runs, and no keys before them.
func (e *Earlier) foundEmpty() bool {
	if e == nil {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.wasEmpty
}

// others returns the keys on a target that are not the command's own. If the first
// run found the database empty, it looks for a key that somebody has added since.
func (e *Earlier) others(ctx context.Context, target targetstate.Target) targetstate.Others {
	all := target.Others
	beside, uncounted := all.Beside.Get()
	if !e.foundEmpty() || uncounted != nil {
		return all
	}
	if beside > 0 {
		finder := newFinder(target, walk.Options{})
		defer finder.close()
		finder.isOwn = e.wrote
		// Among very many keys of the command, the first pages must do.
		if found, _ := finder.scan(ctx, "", firstPagesKeys); found != nil {
			return all
		}
	}
	total, uncounted := all.Total.Get()
	return targetstate.Others{DB: all.DB, AtLeast: max(0, all.AtLeast-beside), Beside: known.Is[int64](0), Total: known.Of(total-beside, uncounted)}
}
