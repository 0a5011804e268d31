package server

import (
	"testing"
)

// TestIdleClockPauses checks that an idle server ticks only rarely until a loop
// has work again.
func TestIdleClockPauses(t *testing.T) {
	s := &Server{loops: []*loop{{}, {}}, clockWoken: make(chan struct{}, 1)}
	w := &clockwork{Server: s, govern: newGovernTicker(s)}
	defer w.govern.Stop()
	ticksUntilPaused := func() int {
		for ticks := 1; ; ticks++ {
			if w.maySleep() {
				return ticks
			}
		}
	}
	if n := ticksUntilPaused(); n != pauseClockAfter+1 {
		t.Errorf("paused after %d ticks, want %d", n, pauseClockAfter+1)
	}
	if !w.maySleep() || len(s.clockWoken) > 0 {
		t.Error("the clock resumed although the server was still idle")
	}
	s.loops[1].wakeUps.Add(1)
	s.wakeClock()
	if s.clockPaused.Load() || len(s.clockWoken) != 1 {
		t.Error("a client's command did not wake the clock")
	}
	<-s.clockWoken
	if n := ticksUntilPaused(); n != pauseClockAfter+1 {
		t.Errorf("paused again after %d ticks, want %d", n, pauseClockAfter+1)
	}
	w.quiet = 0 // sweep sets this when a key will expire
	if w.maySleep() || len(s.clockWoken) != 1 {
		t.Error("the clock is paused although a key will expire")
	}
}
