package replication

import (
	"context"
	"log/slog"
	"testing"

	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// In TestNothingIsAddedWhileHeld, a primary holds back writes for a manual
// failover. The replica waits for exactly the primary's final offset. So the
// primary must not add a PING or a request for acknowledgements to the history.
func TestNothingIsAddedWhileHeld(t *testing.T) {
	log, held, now := journal.New(0, 1<<20), false, int64(0)
	p := NewPrimary(PrimaryConfig{
		Journal: log, Record: func(bool) {}, OnAppend: func() {}, OnTooFew: func(bool) {}, Held: func() bool { return held },
		Settings: func() PrimarySettings {
			return PrimarySettings{BacklogBytes: 1 << 20, PingSeconds: 10, TimeoutSeconds: 1000}
		},
		NowMillis: func() int64 { return now }, Log: slog.New(slog.DiscardHandler),
	})
	d := p.Sync(command.Replica{ID: 1, Wake: func() {}, Marked: true}, "?", -1).(*delivery)
	grown := func() bool {
		before := log.End()
		now += 11_000
		p.step(context.Background())
		p.AskReplicas()
		p.begin(newTransfer(true, []*delivery{d}), []*delivery{d}, "")
		return log.End() > before
	}
	for _, held = range []bool{false, true, false} {
		if _, offset := p.Position(); grown() == held {
			t.Errorf("held = %v: the offset went from %d to %d; want it to grow if and only if writes are not held", held, offset, log.End())
		}
	}
}
