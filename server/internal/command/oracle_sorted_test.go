package command_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// oracleSorted sends a conversation to a real redis-server and to a slotbench
// node, and compares the replies. If a line begins with "&", oracleSorted first
// sorts the elements of each reply. If it begins with "&2", it sorts pairs of
// elements, as in the reply to HGETALL. In the reply to SCAN, it sorts the
// elements after the cursor.
func oracleSorted(t *testing.T, conversation string) {
	t.Helper()
	theirs, ours := newSide(t, peer.Redis7.Start(t, "--databases", "1"), false), newSide(t, startNode(t, false), false)
	began := time.Now()
	for _, proto := range []string{"2", "3"} {
		theirs.conn.Value("HELLO", proto)
		ours.conn.Value("HELLO", proto)
		for line := range strings.Lines(conversation) {
			line, loose := strings.CutPrefix(strings.TrimSpace(line), "~")
			line, inPairs := strings.CutPrefix(line, "&2")
			line, sorted := strings.CutPrefix(line, "&")
			if line == "" || strings.HasPrefix(line, "#") {
				continue
			}
			ask := (*side).ask
			if sorted || inPairs {
				ask = func(s *side, t *testing.T, line string) string { return s.askSorted(t, line, inPairs) }
			}
			want, got := ask(theirs, t, line), ask(ours, t, line)
			if !agree(line, want, got, time.Since(began)) && !loose {
				t.Errorf("RESP%s %s\n     Redis: %s\n slotbench: %s", proto, line, want, got)
			}
		}
	}
}

// askSorted sends a command and returns the reply as text, with sorted
// elements.
func (s *side) askSorted(t *testing.T, line string, inPairs bool) string {
	t.Helper()
	v, err := resp.Decode(s.conn.Do(splitLine(t, line)...))
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	elems := v.Elems
	if len(elems) == 2 && elems[1].Elems != nil && elems[0].Elems == nil { // the reply to SCAN: a cursor and the elements
		elems = elems[1].Elems
	}
	step := 1
	if inPairs && len(elems) > 0 && elems[0].Elems == nil {
		step = 2
	}
	var parts []string
	for i := 0; i+step <= len(elems); i += step {
		part := ""
		for _, elem := range elems[i : i+step] {
			part += oneLine(elem) + " "
		}
		parts = append(parts, part)
	}
	if parts == nil {
		return oneLine(v)
	}
	slices.Sort(parts)
	return string(v.Kind) + strings.Join(parts, "")
}
