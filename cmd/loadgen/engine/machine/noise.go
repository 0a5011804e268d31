// A Watch finds the periods when something other than the servers under test
// takes this machine's CPUs from a run: the host of a virtual machine, a CPU
// quota, or other processes. It contacts no server, and its results do not
// depend on the measured latencies.

package machine

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/results"
)

const (
	// A Watch divides time into moments of this length. It marks each
	// moment as disturbed or undisturbed.
	momentNanos = 250_000
	// keptMoments is the number of moments that a Watch remembers: the last two
	// seconds. An older moment counts as undisturbed.
	keptMoments = 1 << 13
	// wakeNanos is how long a waker thread sleeps.
	wakeNanos = 1_000_000
	// lateNanos is the smallest delay of a waker that counts as a
	// disturbance.
	lateNanos = 100_000
	// marginNanos is the time before and after a disturbance that counts as
	// disturbed too. A request that was due shortly before may still have
	// been in flight, and one that is due shortly after has to wait in a
	// queue.
	marginNanos = 500_000
)

// Watch finds the periods in which a load was disturbed. It uses wakers:
// threads that only sleep and wake up, one on each CPU. If a waker wakes up
// late, something else used its CPU. If that was not a server under test, the
// period counts as disturbed.
type Watch struct {
	started time.Time
	origin  atomic.Int64 // start of the load, in nanoseconds since started; 0: not yet begun
	ended   atomic.Int64 // end of the watch, in nanoseconds since started; 0: not yet ended
	ends    chan struct{}
	threads sync.WaitGroup

	woken     []atomic.Int64            // for each waker, when it last woke up
	marks     [keptMoments]atomic.Int64 // moment m is disturbed if marks[m%keptMoments] is m+1
	disturbed atomic.Int64              // number of disturbed moments so far
	longest   atomic.Int64              // longest delay of a waker since the last sample was taken
	late      atomic.Int64              // sum of all delays of wakers
	before    int64                     // number of disturbed moments before the load began
	series    series
	servers   []int         // pids of the servers under test
	used      time.Duration // CPU time of the servers during the watch
}

var _ results.Moments = (*Watch)(nil)

// Threads returns the number of threads that a Watch needs for its wakers.
func Threads() int { return len(wakerCPUs()) }

// StartWatch starts a Watch. The caller passes the pids of the servers under
// test on this machine. The Watch reads the machine's counters once per
// interval. StartWatch returns nil if threads on this operating system cannot
// be woken precisely enough. The caller must call End.
func StartWatch(servers []int, interval time.Duration) *Watch {
	cpus := wakerCPUs()
	if len(cpus) == 0 {
		return nil
	}
	w := &Watch{started: time.Now(), ends: make(chan struct{}), woken: make([]atomic.Int64, len(cpus)), servers: servers}
	w.used = -serversCPU(servers)
	for i, cpu := range cpus {
		w.threads.Go(func() { w.wake(i, cpu, newServerClock(servers)) })
	}
	w.threads.Go(func() { w.sample(interval) })
	return w
}

// Begin sets the origin of the load's timestamps. The first call marks the
// start of the load. Later calls only move the origin.
func (w *Watch) Begin(origin time.Time) {
	if w.origin.Swap(max(1, int64(origin.Sub(w.started)))) == 0 {
		w.before = w.disturbed.Load()
	}
}

// End stops the Watch. It may be called several times.
func (w *Watch) End() {
	if w != nil && w.ended.CompareAndSwap(0, w.now()) {
		w.used += serversCPU(w.servers)
		close(w.ends)
		w.threads.Wait()
	}
}

func (w *Watch) now() int64 { return int64(time.Since(w.started)) }

// Known implements results.Moments. It returns the time up to which the marks
// are complete.
func (w *Watch) Known() int64 {
	if w.ended.Load() != 0 {
		return math.MaxInt64
	}
	known := int64(math.MaxInt64)
	for i := range w.woken {
		known = min(known, w.woken[i].Load())
	}
	return known - marginNanos - w.origin.Load()
}

// Disturbed implements results.Moments. It reports whether the given load
// timestamp falls in a disturbed moment.
func (w *Watch) Disturbed(at int64) bool {
	moment := (at + w.origin.Load()) / momentNanos
	return moment >= 0 && w.marks[moment%keptMoments].Load() == moment+1
}

// woke records that a waker slept between two timestamps, and woke up late by
// the given number of nanoseconds. The occupied function reports whether
// servers under test used the CPU meanwhile.
func (w *Watch) woke(waker int, from, to, late int64, occupied func() bool) {
	if late >= lateNanos && !occupied() {
		w.mark(from-marginNanos, to+marginNanos)
		w.late.Add(late)
		for longest := w.longest.Load(); late > longest && !w.longest.CompareAndSwap(longest, late); longest = w.longest.Load() {
		}
	}
	w.woken[waker].Store(to)
}

// mark marks all moments between two timestamps as disturbed.
func (w *Watch) mark(from, to int64) {
	first, last := max(0, from)/momentNanos, to/momentNanos
	if oldest := last - keptMoments + 1; first < oldest { // older moments are counted, but their marks are not kept
		w.disturbed.Add(oldest - first)
		first = oldest
	}
	for m := first; m <= last; m++ {
		if w.marks[m%keptMoments].Swap(m+1) != m+1 {
			w.disturbed.Add(1)
		}
	}
}

// Others returns the share of this machine's CPU time that other processes used
// during the watch. It leaves out this process and the servers under test.
func (w *Watch) Others() float64 {
	all := w.series.samples
	return all[len(all)-1].usage.OthersSince(all[0].usage, max(0, w.used))
}

// Late returns the share of their time that wakers spent waiting for a CPU.
func (w *Watch) Late() float64 {
	return float64(w.late.Load()) / float64(max(1, w.ended.Load())) / float64(max(1, len(w.woken)))
}

// Share returns the share of the load's time that was undisturbed. ok is false
// if it is unknown when the load began.
func (w *Watch) Share() (share float64, ok bool) {
	origin, ended := w.origin.Load(), w.ended.Load()
	if origin == 0 || ended <= origin {
		return 0, false
	}
	disturbed := float64(w.disturbed.Load()-w.before) * momentNanos
	return min(1, max(0, 1-disturbed/float64(ended-origin))), true
}
