package command

import "testing"

func TestBitmapsAllocateNothing(t *testing.T) {
	b := newTestContext(t, nil)
	b.run("SETBIT k 7000 1")
	for _, line := range []string{"SETBIT k 77 1", "SETBIT k 77 0", "GETBIT k 77", "BITCOUNT k 1 -1 BIT", "BITPOS k 1 2",
		"BITFIELD k INCRBY u8 #3 1 GET i7 3"} {
		b.expectNoAllocations(line)
	}
}

// TestUnchangedBitsDoNotNotifyWatchers checks that WATCH ignores commands that
// leave all bits unchanged.
func TestUnchangedBitsDoNotNotifyWatchers(t *testing.T) {
	b := newTestContext(t, nil)
	b.run("SETBIT k 100 1")
	var touched touches
	table := b.Store.Lock(b.Store.Count().Of([]byte("k")), b.NowMillis)
	table.Watch([]byte("k"), &touched)
	b.Store.Unlock(b.Store.Count().Of([]byte("k")))
	for _, line := range []string{"SETBIT k 100 1", "SETBIT k 3 0", "GETBIT k 3", "BITFIELD k SET u1 100 1 INCRBY i5 0 0",
		"BITFIELD k GET u8 0", "BITFIELD k OVERFLOW FAIL SET u4 0 16"} {
		b.run(line)
		if touched != 0 {
			t.Fatalf("%s notified the watcher although nothing changed", line)
		}
	}
	for i, line := range []string{"SETBIT k 3 1", "BITFIELD k SET u8 0 1", "SETBIT k 1000 0"} {
		b.run(line)
		if int(touched) != i+1 {
			t.Fatalf("%s: %d notifications so far, want %d", line, touched, i+1)
		}
	}
}

// touches counts how often the store reports a change of a watched key.
type touches int

func (n *touches) Touch() { *n++ }
