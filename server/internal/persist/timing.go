package persist

import (
	"context"
	"time"

	"slotbench/server/internal/journal"
)

const (
	// tickEvery is the interval at which a Saver and an AOF look for due work.
	tickEvery = 100 * time.Millisecond
	// idleEvery is the interval while there is nothing to do.
	idleEvery = time.Second
)

// ticker runs the periodic work of a Saver or an AOF. The channel holds a
// value when the work must run before the next tick.
type ticker chan struct{}

// wake makes run call tick at once.
func (t ticker) wake() {
	select {
	case t <- struct{}{}:
	default: // a wake-up is already pending
	}
}

// run calls tick every tickEvery, and also after wake, until ctx ends. After
// tick has returned true, the next interval is idleEvery.
func (t ticker) run(ctx context.Context, tick func(context.Context) (idle bool)) {
	timer := time.NewTimer(tickEvery)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t:
		case <-timer.C:
		}
		if tick(ctx) {
			timer.Reset(journal.UntilBeat(time.Now(), idleEvery))
		} else {
			timer.Reset(tickEvery)
		}
	}
}

// minPause is the shortest sleep. Shorter pauses are added up until they reach
// it.
const minPause = time.Millisecond

// pause slows down loading and snapshots, so that tests can act during them.
type pause struct{ owed time.Duration }

// after sleeps for the given duration per key, or until ctx ends.
func (p *pause) after(ctx context.Context, keys int64, each time.Duration) {
	p.owed += time.Duration(keys) * each
	if p.owed < minPause {
		return
	}
	select {
	case <-time.After(p.owed):
	case <-ctx.Done():
	}
	p.owed = 0
}
