package consistency

import (
	"testing"

	"slotbench/internal/load/request"
)

// TestSplitWrites checks that a write counts only if a node acknowledged it
// while the node was cut off.
func TestSplitWrites(t *testing.T) {
	var sink Splits
	write := func(worker int, node int16, written, done int64, status request.Status, writes bool) {
		r := &request.Request{Write: writes}
		r.Node, r.Written, r.Done, r.Status = node, written, done, status
		sink.Record(worker, r)
	}
	write(0, 1, 1, 2, request.OK, true) // before the partition
	now := NewSplit(10, []int{1, 2}, 2)
	sink.current.Store(now)
	write(0, 1, 9, 12, request.OK, true) // sent before the partition
	write(0, 1, 10, 12, request.OK, true)
	write(1, 2, 13, 20, request.Miss, true)
	write(1, 0, 13, 21, request.OK, true)
	write(0, 1, 13, 22, request.OK, false)
	write(0, 1, 13, 23, request.Failed, true)
	sink.current.Store(nil)
	write(0, 1, 30, 31, request.OK, true) // after the partition
	if writes, last := now.Sum(); writes != 2 || last != 20 {
		t.Errorf("got %d writes, the last at %d; want 2, the last at 20", writes, last)
	}
}

func TestNullRepliesThatChangedNothing(t *testing.T) {
	for command, want := range map[string]bool{
		"SET k v NX": true, "RPOP k": true, "BRPOP k 1": true,
		"SET k v GET": false, "GETSET k v": false, "EVAL script 1 k": false,
	} {
		r := writeAt(0, command)
		if wasRefused(r) {
			t.Errorf("%s: refused, although its reply was not null", command)
		}
		r.Status = request.Miss
		if got := wasRefused(r); got != want {
			t.Errorf("%s: got %t, want %t", command, got, want)
		}
	}
}
