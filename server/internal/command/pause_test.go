package command_test

import (
	"context"
	"sync"
	"testing"

	"slotbench/server/internal/journal"
)

// TestHoldWritesStopsChanges calls HoldWrites repeatedly while several
// event loops write. After HoldWrites has returned, the journal must not grow.
func TestHoldWritesStopsChanges(t *testing.T) {
	const loops, steps, holds, moments = 3, 1500, 10, 2
	log := journal.New(0, 1<<30)
	w := newTestDispatcher(t, streamLimits[0], log)
	w.now = 1_000_000 // as in contendedLoop
	ctx := context.Background()
	if err := w.d.Moment(ctx, func() { w.d.RecordChanges(true); w.d.ReadJournal(true) }); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	for i := range loops {
		running.Go(func() { contendedLoop(t, w.d, uint64(i), steps) })
	}
	for range holds {
		if err := w.d.HoldWrites(ctx, 2_000_000); err != nil { // the clocks of the event loops show 1,000,000
			t.Fatal(err)
		}
		end := log.End()
		for range moments { // commands that are still running end during these calls
			if err := w.d.Moment(ctx, func() {}); err != nil {
				t.Fatal(err)
			}
		}
		if late := log.End(); late != end {
			t.Errorf("the journal has grown by %d bytes after HoldWrites returned", late-end)
		}
		if err := w.d.HoldWrites(ctx, 0); err != nil {
			t.Fatal(err)
		}
	}
	running.Wait()
}
