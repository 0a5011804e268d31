package machine

import (
	"sync"
	"time"
)

// The times of a holdup's watch, relative to the end of the load.
const (
	holdupLead  = 10 * time.Millisecond // an earlier wait for a CPU did not delay the last answers
	holdupGrace = 2 * time.Millisecond  // most loads have their last answers by then, and are never disturbed by the watch
	holdupTick  = 5 * time.Millisecond
	timerSlack  = time.Millisecond // Go's timers may fire this late on an idle machine
)

// holdup watches the end of a load.
type holdup struct {
	delays func() []time.Duration // returns how long each of the servers' threads has waited for a CPU
	steal  func() []time.Duration // returns what the host has taken from each CPU

	mu     sync.Mutex
	timer  *time.Timer
	due    time.Time       // when the timer should fire
	waited []time.Duration // for each thread, its waits until shortly before the end of the load
	stolen []time.Duration // for each CPU, what the host had taken when the last answers became late; nil: they are not late
	frozen time.Duration   // the longest delay of the timer since the load ended
	ended  bool
}

// WatchHoldup finds out how much this machine delays the last answers to a load
// that begins now and lasts for length. The caller passes the pids of the
// servers, and calls end when the last answer has come. The result adds up the
// longest time that a thread of the servers waited for a CPU, and the longest
// time for which the host took a CPU or this process did not run.
func WatchHoldup(servers []int, length time.Duration) (end func() time.Duration) {
	threads := watchedThreads(servers)
	return watchHoldup(func() []time.Duration { return runDelays(threads) }, stealByCPU, length)
}

// watchHoldup is WatchHoldup for the given sources of the kernel's counters.
func watchHoldup(delays, steal func() []time.Duration, length time.Duration) (end func() time.Duration) {
	h := &holdup{delays: delays, steal: steal}
	h.mu.Lock()
	defer h.mu.Unlock()
	late := time.Now().Add(length + holdupGrace)
	h.waited = h.delays()
	if length <= holdupLead {
		h.at(late, h.tick)
		return h.end
	}
	h.at(late.Add(-holdupGrace-holdupLead), func() {
		if time.Now().Before(late) { // otherwise the holdup has begun already
			h.waited = h.delays()
		}
		h.at(late, h.tick)
	})
	return h.end
}

// at calls f at the given time, with the lock held, unless the watch has ended.
func (h *holdup) at(due time.Time, f func()) {
	h.due = due
	h.timer = time.AfterFunc(time.Until(due), func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if !h.ended {
			f()
		}
	})
}

// tick shows that this process runs while the last answers are late.
func (h *holdup) tick() {
	h.frozen = max(h.frozen, time.Since(h.due)-timerSlack)
	next := time.Now().Add(holdupTick)
	if h.stolen == nil {
		h.stolen = h.steal()
	}
	h.at(next, h.tick)
}

func (h *holdup) end() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ended = true
	h.timer.Stop()
	taken := max(h.frozen, time.Since(h.due)-timerSlack)
	if h.stolen != nil {
		taken = max(taken, largestGrowth(h.stolen, h.steal()))
	}
	return taken + largestGrowth(h.waited, h.delays())
}

// largestGrowth returns the most that any counter has grown.
func largestGrowth(before, after []time.Duration) (most time.Duration) {
	for i := range min(len(before), len(after)) {
		most = max(most, after[i]-before[i])
	}
	return most
}
