package keyset

import (
	"sync"

	"slotbench/internal/redis/resp"
)

// lineCounter calculates the line numbers of bad lines. Workers read blocks of
// the input in parallel, and finish them in any order. A line number is certain
// only when all blocks before it are finished. Until then, lineCounter stores
// the results of a block. It stores at most one block per worker.
type lineCounter struct {
	input string
	limit int // the largest number of bad lines to keep

	mu    sync.Mutex
	next  int64 // the first block that is not finished
	early map[int64]tally
	line  int64 // the number of lines in all blocks before the first unfinished one
	bad   []BadLine
}

// tally holds the line count and the bad lines of one block.
type tally struct {
	lines int64
	bad   []BadLine // the first bad lines; their numbers count from the beginning of the block
}

// enter adds the results of a block.
func (l *lineCounter) enter(block int64, t tally) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if block != l.next {
		if l.early == nil {
			l.early = make(map[int64]tally)
		}
		l.early[block] = t
		return
	}
	for known := true; known; t, known = l.early[l.next] {
		for _, bad := range t.bad {
			if len(l.bad) < l.limit {
				bad.Input, bad.Line = l.input, l.line+bad.Line
				l.bad = append(l.bad, bad)
			}
		}
		l.line += t.lines
		delete(l.early, l.next)
		l.next++
	}
}

// snippetBytes is the largest number of bytes of a bad line to show.
const snippetBytes = 60

func snippet(line []byte) string {
	if len(line) > snippetBytes {
		return string(resp.AppendQuoted(nil, line[:snippetBytes])) + "…"
	}
	return string(resp.AppendQuoted(nil, line))
}
