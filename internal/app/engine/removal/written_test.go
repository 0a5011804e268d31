package removal_test

import (
	"slices"
	"testing"

	"slotbench/internal/app/engine/removal"
	"slotbench/internal/load/request"
)

func TestWrittenKeepsTheHighestNumberOfBatches(t *testing.T) {
	written := removal.NewWritten(1, 1)
	// A client's batch was split between two nodes, and its last request is answered first.
	for _, items := range [][]request.Item{{{Nth: 1}, {Nth: 3}}, {{Nth: 0}, {Nth: 2}}, nil} {
		written.RecordBatch(0, &request.Batch{Stream: 1, Seq: 17, Written: 1, Items: items})
	}
	if _, streams := written.Sums(); !slices.Equal(streams, []uint64{0, 20}) {
		t.Errorf("the streams were sent up to %v, want 0 and 20", streams)
	}
}
