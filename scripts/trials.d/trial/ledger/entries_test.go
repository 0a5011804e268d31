package ledger

import (
	"slices"
	"strings"
	"testing"
)

// TestEntries compares the entries found in a key with its writer's changes. In
// c.since, "+N" is an acknowledged entry, and "-" is an acknowledged deletion. A
// "?" in place of "+" or "-" marks a change without an answer.
func TestEntries(t *testing.T) {
	for _, c := range []struct {
		since, found     string
		lost, duplicated int
	}{
		{"+1 +2", "1 2", 0, 0},
		{"+1 +2", "1", 1, 0},
		{"+1 +2", "", 2, 0},
		{"+1 +2", "1 2 2", 0, 1},
		{"+1 +2", "2 1", 1, 0},
		{"+1 ?2 +3", "1 3", 0, 0},
		{"+1 ?2 +3", "1 2 3", 0, 0},
		{"+1 ?2 +3", "1 3 2", 1, 0},
		{"+1 ?2 +3", "1 2", 1, 0},
		{"+1 - +2", "2", 0, 0},
		{"+1 - +2", "1 2", 0, 1},
		{"+1 ? +2", "2", 0, 0},
		{"+1 ? +2", "1 2", 0, 0},
		{"+1 ? +2", "1", 1, 0},
		{"+1 -", "", 0, 0},
		{"+1 -", "1", 0, 1},
	} {
		k := &Entries{}
		for _, word := range strings.Fields(c.since) {
			k.Record(word[1:], word[0] != '?')
		}
		found := strings.Fields(c.found)
		if lost, duplicated, fault := k.Check(found); lost != c.lost || duplicated != c.duplicated || fault == "" != (lost+duplicated == 0) {
			t.Errorf("changes %q, entries found %q: got %d lost, %d duplicated (%s), want %d and %d", c.since, c.found, lost, duplicated, fault, c.lost, c.duplicated)
		}
		if len(k.since) > 0 || !slices.Equal(k.known, found) {
			t.Errorf("changes %q: after Check, known = %v and since = %v; want the entries found and no pending changes", c.since, k.known, k.since)
		}
	}
}
