package server

import (
	"context"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/store"
)

const (
	// When no client has used the server for pauseClockAfter ticks, the
	// clockwork ticks only once every clockPause.
	pauseClockAfter = 10
	clockPause      = time.Second
)

// clockwork does the periodic work: it deletes expired keys and tidies the
// store.
type clockwork struct {
	*Server
	config command.Config
	hz     int
	swept  int64 // the journal's end after the last sweep

	govern *time.Ticker // makes the governor check the loops; stopped while the clock is paused

	wakeUps int64 // sum of the loops' wakeUps at the last tick
	quiet   int   // number of ticks since the server was last used
}

// tick does the periodic work until ctx ends.
func (s *Server) tick(ctx context.Context, config command.Config, govern *time.Ticker) {
	w := &clockwork{Server: s, config: config, hz: s.config.Load().Hz, govern: govern}
	ticks := time.NewTimer(w.pause())
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticks.C:
			w.sweep(now)
			if w.maySleep() {
				ticks.Reset(journal.UntilBeat(time.Now(), clockPause))
			} else {
				ticks.Reset(max(0, w.pause()-time.Since(now)))
			}
		case <-s.clockWoken:
			w.quiet = 0
			ticks.Reset(w.pause())
			if len(s.loops) > 1 {
				w.govern.Reset(governMillis * time.Millisecond)
			}
		}
	}
}

// newGovernTicker returns the ticker that makes the governor check how many
// event loops are needed. With a single loop, the ticker is stopped.
func newGovernTicker(s *Server) *time.Ticker {
	t := time.NewTicker(governMillis * time.Millisecond)
	if len(s.loops) == 1 {
		t.Stop()
	}
	return t
}

func (w *clockwork) pause() time.Duration { return time.Second / time.Duration(w.hz) }

// sweep deletes expired keys and does the other periodic work.
func (w *clockwork) sweep(now time.Time) {
	unsettled := w.dispatcher.Tick(now.UnixMilli())
	w.expire(now.UnixMilli())
	untidy := w.tidy(w.config.Store, now)
	moved := w.config.Journal != nil && w.config.Journal.End() != w.swept
	if moved {
		w.swept = w.config.Journal.End()
		w.PassChanges()
	}
	w.hz = w.Server.config.Load().Hz
	if unsettled || untidy || moved || w.config.Store.Expires() || int(w.active.Load()) > w.leastActive() {
		w.quiet = 0
	}
}

// maySleep reports whether the clockwork can tick rarely: the server has been
// idle for a while, and no key is set to expire. When a client uses the server
// again, wakeClock ends the pause.
func (w *clockwork) maySleep() bool {
	if wakeUps := w.countWakeUps(); wakeUps != w.wakeUps {
		w.wakeUps, w.quiet = wakeUps, 0
	}
	w.quiet++
	if w.quiet <= pauseClockAfter {
		w.wakeClock()
		return false
	}
	if w.clockPaused.Swap(true) {
		return true
	}
	w.govern.Stop()
	if w.countWakeUps() != w.wakeUps { // a loop may have been woken before it could see that the clock is paused
		w.wakeClock()
	}
	return true
}

func (s *Server) countWakeUps() int64 {
	return lists.SumOf(s.loops, func(l *loop) int64 { return l.wakeUps.Load() })
}

// wakeClock ends the pause that maySleep has begun.
func (s *Server) wakeClock() {
	if s.clockPaused.CompareAndSwap(true, false) {
		select {
		case s.clockWoken <- struct{}{}:
		default: // an earlier signal is still pending
		}
	}
}

// provide calls the store's Provide when the store needs memory, until ctx
// ends.
func provide(ctx context.Context, st store.Store) {
	for {
		select {
		case <-st.Short():
			st.Provide()
		case <-ctx.Done():
			return
		}
	}
}

// wakeLoops makes every loop begin a round, and so read the new configuration.
func (s *Server) wakeLoops() {
	for _, l := range s.loops {
		l.post(func() {})
	}
}

// roundPatience is the longest that awaitRound waits. A loop may itself be
// waiting for the caller, or be too busy to let background work advance.
const roundPatience = 10 * time.Millisecond

// awaitRound waits until each active loop has run the tasks that were posted to
// it so far, and has finished that round.
func (s *Server) awaitRound() {
	n := s.active.Load()
	if n == 0 { // the loops do not exist yet
		return
	}
	done := make(chan struct{}, n)
	for _, l := range s.loops[:n] {
		l.post(func() {
			l.post(func() { done <- struct{}{} }) // runs in the next round
		})
	}
	late := time.NewTimer(roundPatience)
	defer late.Stop()
	for range n {
		select {
		case <-done:
		case <-late.C:
			return
		}
	}
}

// tidy handles tidyKeys keys at a time, and stops after a share of the tick interval.
const (
	tidyKeys            = 500
	leastTidyShare      = 0.04
	mostTidyShare       = 0.5
	tolerableWasteBytes = 16 << 20
)

// tidyShare grows with the fragmentation. A full cache that turns to values of another size
// would otherwise hold the pages of both for long.
func tidyShare(f store.Footprint) float64 {
	return min(max(leastTidyShare, 2*float64(f.Taken-f.Used-tolerableWasteBytes)/float64(1+f.Used+f.Objects)), mostTidyShare)
}

// tidy does a part of the store's periodic maintenance. It reports whether
// there is more to do.
func (w *clockwork) tidy(st store.Store, now time.Time) (more bool) {
	share := leastTidyShare
	if arena, ok := st.(*store.Arena); ok {
		share = tidyShare(arena.Footprint())
	}
	for end := time.Now().Add(time.Duration(share * float64(w.pause()))); time.Now().Before(end); {
		if !st.Tidy(now.UnixMilli(), tidyKeys) {
			return false
		}
	}
	return true
}
