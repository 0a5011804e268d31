package command_test

import (
	"slices"
	"strings"
	"time"
)

// shrinkLimit is how long shrink may search.
const shrinkLimit = 60 * time.Second

// shrink removes as many steps as possible, so that the rest still shows a
// difference in the reply to the same command. It first tries to remove halves,
// then quarters, and so on. This method is known as delta debugging.
// Afterwards, it removes arguments of long commands.
func (d *differ) shrink(steps []step, mismatch string) ([]step, string) {
	limit := time.Now().Add(shrinkLimit)
	wanted := mismatchedCommand(mismatch)
	try := func(candidate []step) bool {
		at, found := d.run(candidate)
		if mismatchedCommand(found) != wanted {
			return false
		}
		steps, mismatch = candidate[:min(at+1, len(candidate))], found
		return true
	}
	for size := len(steps) / 2; size >= 1 && time.Now().Before(limit); {
		removed := false
		for from := 0; from < len(steps) && time.Now().Before(limit); {
			to := min(from+size, len(steps))
			if to-from < len(steps) && try(slices.Concat(steps[:from], steps[to:])) {
				removed = true // the steps after the removed ones are now at `from`
			} else {
				from = to
			}
		}
		if !removed || size > len(steps)/2 {
			size /= 2
		}
	}
	for at := 0; at < len(steps); at++ {
		for which := 0; at < len(steps) && which < len(steps[at].commands); which++ {
			d.shrinkWords(&steps, at, which, limit, try)
		}
	}
	return steps, mismatch
}

// Arguments are removed only from commands with more than longCommand words.
const longCommand = 6

// shrinkWords removes as many arguments as possible from one command, so that
// the steps still show the difference.
func (d *differ) shrinkWords(steps *[]step, at, which int, limit time.Time, try func([]step) bool) {
	words := func() []string {
		if at >= len(*steps) || which >= len((*steps)[at].commands) {
			return nil
		}
		return (*steps)[at].commands[which].words
	}
	for size := len(words()) / 2; size >= 1 && len(words()) > longCommand && time.Now().Before(limit); size /= 2 {
		for from := 2; from+size <= len(words()) && time.Now().Before(limit); {
			shorter := slices.Clone(*steps)
			shorter[at].commands = slices.Clone(shorter[at].commands)
			shorter[at].commands[which].words = slices.Concat(words()[:from], words()[from+size:])
			if !try(shorter) {
				from += size
			}
		}
	}
}

// mismatchedCommand returns the command name at the start of a difference's
// description.
func mismatchedCommand(mismatch string) string {
	mismatch = strings.TrimPrefix(mismatch, "in the end, ")
	name, _, _ := strings.Cut(mismatch, " ")
	return name
}
