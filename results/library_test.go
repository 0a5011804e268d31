package results

import (
	"testing"

	"slotbench/internal/load/request"
)

func TestStagesSplitTheTime(t *testing.T) {
	s := NewStages(2)
	for worker, o := range []request.Outcome{
		{Taken: 2_000, Written: 5_000, FirstByte: 9_000, Done: 14_000, Sent: 3},
		{Taken: 2_000, Written: 2_000, Done: 14_000},           // a library that reports no intermediate timestamps
		{Taken: 2_000, Written: 5_000, Status: request.Failed}, // failed requests are not timed
		{Written: 5_000, FirstByte: 6_000, Done: 7_000},        // not sent by a client library
	} {
		s.Record(worker, &request.Request{Due: 1_000, Outcome: o})
	}
	var l Library
	s.Fill(&l)
	for name, part := range map[string]struct {
		took  Latency
		count int64
		mean  float64
	}{"taken": {l.Taken, 2, 1}, "written": {l.Written, 1, 3}, "answered": {l.Answered, 1, 4}, "delivered": {l.Delivered, 1, 5}} {
		if part.took.Count != part.count || part.took.Mean != part.mean {
			t.Errorf("%s: %+v, want %d samples with mean %g µs", name, part.took, part.count, part.mean)
		}
	}
	if l.Repeated == nil || *l.Repeated != 2 {
		t.Errorf("repeated %v, want 2", l.Repeated)
	}
}
