package workloads

import (
	"math"
	"testing"

	"slotbench/internal/load/request"
)

func FuzzHot(f *testing.F) {
	for _, rows := range []string{"5 1 1 500000 0\n5 1 1 1 1", "16383 9 2 1000000 1000000", "0 0 3 -1", "1 1 0 600000 0\n2 1 0 600000 0"} {
		f.Add(rows)
	}
	f.Add("- 3 2 700000 0\n5 1 1 100000 0")
	f.Add("- 1 0 1 1")
	f.Fuzz(func(t *testing.T, rows string) {
		spec := Spec{Name: "hot", Keys: 10, Operations: []Mix{{Command: "GET"}, {Command: "SET"}},
			Families: []Family{{Name: "a", Key: "a:%d", Shapes: "keys bytes\n1 500\n9 5", Hot: hotColumns + "\n" + rows}}}
		w, err := spec.Compile(Options{})
		if err != nil {
			return
		}
		const requests = 4000
		shares, _ := w.SlotShares()
		source := w.Stream(0)
		for range requests {
			var r request.Request
			source.Next(&r)
			shares[r.Slot] -= 1.0 / requests
		}
		for at, left := range shares {
			if !(math.Abs(left) < 0.05) {
				t.Errorf("the share of slot %d is off by %.3f", at, left)
			}
		}
	})
}

// TestBurstsKeepTheRate counts a time in which only half of the streams have had a burst.
func TestBurstsKeepTheRate(t *testing.T) {
	const streams, size = 10, 50
	byDue := map[int64]int{}
	for i := range streams {
		s := inBursts(newSchedule(Constant, 1, i, streams, 1000), size, i, streams)
		for due := s.Next(); due < 250e6; due = s.Next() {
			byDue[due]++
		}
	}
	for _, requests := range byDue {
		if requests != size {
			t.Errorf("a burst of %d, want %d", requests, size)
		}
	}
	if len(byDue) != 5 {
		t.Errorf("%d bursts, want 5", len(byDue))
	}
}
