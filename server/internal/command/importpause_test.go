package command_test

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"

	"slotbench/internal/redis/slot"
	commands "slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// TestImportsWaitForPauses runs each kind of an import's work during a pause, and
// then ends the pause or the import.
func TestImportsWaitForPauses(t *testing.T) {
	pause := func(w *testDispatcher) { w.run(newClient(), "CLIENT", "PAUSE", "1000", "WRITE") }
	unpause := func(w *testDispatcher) { w.run(newClient(), "CLIENT", "UNPAUSE") }
	hold := func(w *testDispatcher) { _ = w.d.HoldWrites(context.Background(), math.MaxInt64) }
	release := func(w *testDispatcher) { _ = w.d.HoldWrites(context.Background(), 0) }
	demote := func(w *testDispatcher) {
		w.d.SetStanding(commands.Standing{Replica: true})
		release(w)
	}
	for _, c := range []struct {
		name       string
		begin, end func(*testDispatcher)
		want       error
	}{
		{"CLIENT PAUSE", pause, unpause, nil},
		{"abandoned failover", hold, release, nil},
		{"failover", hold, demote, commands.ErrImportDemoted},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTestDispatcher(t, streamLimits[0], journal.New(0, 1<<20))
				c.begin(w)
				results := make(chan error, 3)
				go func() {
					results <- w.d.NewImporter(commands.SlotOrder{}, nil).Apply(byteWords("SET", "a", "1"), nil, func(slot.Slot) bool { return true })
				}()
				go func() { results <- w.d.NewImporter(commands.SlotOrder{}, nil).Step(func() {}) }()
				undone := make(chan struct{}, 1)
				go w.d.NewImporter(commands.SlotOrder{}, nil).Undo(nil, func() { undone <- struct{}{} })
				ended := make(chan struct{})
				close(ended)
				if err := w.d.NewImporter(commands.SlotOrder{}, ended).Step(func() { t.Error("a step ran during the pause") }); err == nil {
					t.Error("a step of an import that has ended returned no error")
				}
				synctest.Wait()
				if size := w.run(newClient(), "DBSIZE"); size != ":0\r\n" || len(results)+len(undone) > 0 {
					t.Errorf("during the pause: DBSIZE = %q, and %d calls have returned; want no keys and no calls", size, len(results)+len(undone))
				}
				c.end(w)
				<-undone
				for range 2 {
					if err := <-results; !errors.Is(err, c.want) {
						t.Errorf("after the pause: error = %v, want %v", err, c.want)
					}
				}
				if size := w.run(newClient(), "DBSIZE"); (size == ":1\r\n") != (c.want == nil) {
					t.Errorf("after the pause: DBSIZE = %q", size)
				}
			})
		})
	}
}
