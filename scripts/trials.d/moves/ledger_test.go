package moves

import (
	"slices"
	"strings"
	"testing"
)

// TestJudge compares the entries found in a key with its writer's changes. In
// c.since, "+N" is an acknowledged entry, and "-" is an acknowledged deletion. A
// "?" in place of "+" or "-" marks a change without an answer.
func TestJudge(t *testing.T) {
	for _, c := range []struct {
		since, found  string
		lost, doubled int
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
		k := &movesKey{}
		for _, word := range strings.Fields(c.since) {
			k.since = append(k.since, movesChange{entry: word[1:], unsure: word[0] == '?'})
		}
		found := strings.Fields(c.found)
		if lost, doubled, fault := k.judge(found); lost != c.lost || doubled != c.doubled || fault == "" != (lost+doubled == 0) {
			t.Errorf("changes %q, entries found %q: got %d lost, %d doubled (%s), want %d and %d", c.since, c.found, lost, doubled, fault, c.lost, c.doubled)
		}
		if len(k.since) > 0 || !slices.Equal(k.known, found) {
			t.Errorf("changes %q: after judge, known = %v and since = %v; want the entries found and no pending changes", c.since, k.known, k.since)
		}
	}
}
