package machine

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/testkit"
)

// TestHoldup lets two threads wait for a CPU, on a simulated clock. The load
// lasts 100 ms, and its last answer comes 30 ms later.
func TestHoldup(t *testing.T) {
	const ms = time.Millisecond
	type wait struct {
		thread    int
		at, total time.Duration
	}
	for name, c := range map[string]struct {
		waits  []wait
		stolen time.Duration // by the host, while the last answer is late
		want   time.Duration
	}{
		"a quiet machine":           {},
		"a wait early in the load":  {waits: []wait{{0, 50 * ms, 40 * ms}}},
		"a wait at its end":         {waits: []wait{{0, 50 * ms, 40 * ms}, {0, 110 * ms, 55 * ms}}, want: 15 * ms},
		"threads wait side by side": {waits: []wait{{0, 110 * ms, 15 * ms}, {1, 120 * ms, 20 * ms}}, want: 20 * ms},
		"the host takes a CPU, too": {waits: []wait{{1, 110 * ms, 5 * ms}}, stolen: 20 * ms, want: 25 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				delays := func() []time.Duration {
					totals := make([]time.Duration, 2)
					for _, w := range c.waits {
						if time.Since(began) >= w.at {
							totals[w.thread] = w.total
						}
					}
					return totals
				}
				end := watchHoldup(delays, func() []time.Duration {
					if time.Since(began) > 120*ms {
						return []time.Duration{0, time.Second + c.stolen}
					}
					return []time.Duration{0, time.Second}
				}, 100*ms)
				time.Sleep(time.Until(began.Add(130 * ms)))
				if got := end(); got != c.want {
					t.Errorf("held up for %s, want %s", got, c.want)
				}
			})
		})
	}
}

// TestHoldupOfThisProcess has the watch's timer fire late, as it does when the
// whole machine stands still.
func TestHoldupOfThisProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const late = 300 * time.Millisecond
		none := func() []time.Duration { return nil }
		h := &holdup{delays: none, steal: none, due: time.Now().Add(-late)}
		h.tick()
		if got := h.end(); got != late-timerSlack {
			t.Errorf("held up for %s, want %s", got, late-timerSlack)
		}
	})
}

func TestWatchedThreadsBeginWithMainThreads(t *testing.T) {
	testkit.Linux(t, "it counts the waits of threads")
	pids := []int{os.Getpid(), os.Getppid()}
	threads := watchedThreads(pids)
	if len(threads) <= len(pids) || len(threads) > maxHoldupThreads {
		t.Fatalf("threads %v", threads)
	}
	for i, pid := range pids {
		if threads[i].ID() != pid {
			t.Errorf("thread %d is %d, want %d", i, threads[i].ID(), pid)
		}
	}
}
