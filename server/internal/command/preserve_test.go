package command

import (
	"strings"
	"testing"

	"slotbench/server/internal/value"
)

// TestLargeSlotIsPreservedOffTheLoop changes a slot that is too large for the
// event loop to save. Writes, a transaction and a script must wait until
// another goroutine has saved the slot. Clients that use other slots must not
// wait.
func TestLargeSlotIsPreservedOffTheLoop(t *testing.T) {
	for _, lines := range [][]string{
		{"SET {x}2 1"},
		{"LPUSH {x}list 1"},
		{"BLPOP {x}list 0"},
		{"MULTI", "SET {x}2 1", "EXEC"},
		{"EVAL \"return redis.call('SET', KEYS[1], 1)\" 1 {x}2"},
	} {
		b := newTestContext(t, nil)
		var off []func()
		b.Config.Go = func(do func()) { off = append(off, do) }
		resumed := 0
		b.Client.Resume = func() { resumed++ }
		b.run("SET {x}1 " + strings.Repeat("x", value.LoopBytes))
		b.run("RPUSH {x}list e")
		w := make(countingPreserver)
		if err := b.Moment(t.Context(), func() { b.SetPreserver(w) }); err != nil {
			t.Fatal(err)
		}
		for _, line := range lines[:len(lines)-1] {
			b.run(line)
		}
		last := lines[len(lines)-1]
		if o := b.run(last); o != Parked || len(off) != 1 || len(w) != 0 {
			t.Fatalf("%s: outcome %d, %d tasks, %d slots preserved on the loop; want Parked, 1 and 0", last, o, len(off), len(w))
		}
		waiting := b.Client
		b.Client = &Client{Proto: 2, Authenticated: true, Resume: waiting.Resume}
		b.expect("SET {y}1 1", "+OK\r\n")
		if o := b.run("GET {x}1"); o != Parked {
			t.Errorf("%s: a read from the slot being preserved has outcome %d, want Parked", last, o)
		}
		b.Client = waiting
		off[0]()
		if len(w) != 2 || resumed != 2 {
			t.Errorf("%s: %d slots preserved, %d clients resumed; want 2 and 2", last, len(w), resumed)
		}
		if o := b.run(last); o != Done || len(off) != 1 {
			t.Errorf("%s, retried: outcome %d, %d tasks, reply %q; want Done and 1 task", last, o, len(off), b.Out)
		}
	}
}
