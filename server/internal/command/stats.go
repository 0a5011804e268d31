package command

import (
	"strings"
	"sync"
	"sync/atomic"
)

// Stats holds the counters of one event loop. Other goroutines can read them at
// any time.
type Stats struct {
	Commands atomic.Int64 // number of commands that have run
	Hits     atomic.Int64 // number of existing keys that commands have read
	Misses   atomic.Int64
	Errors   atomic.Int64 // number of error replies
	calls    []CallStats  // index: Command.id
	lane     int          // the event loop's lane of the journal

	mu    sync.Mutex
	codes map[string]int64 // number of error replies by code; the code is the first word

	_ [cacheLineBytes]byte // keeps the counters of the next loop away
}

// maxErrorCodes limits how many distinct error codes are counted, since scripts
// can invent any number of them.
const maxErrorCodes = 128

// countError counts an error reply. If message is "", the error was already
// counted.
func (s *Stats) countError(message string) {
	if message == "" {
		return
	}
	s.Errors.Add(1)
	code, _, _ := strings.Cut(message, " ")
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.codes[code]; known || len(s.codes) < maxErrorCodes {
		s.codes[code]++
	}
}

// errorCodes returns the number of error replies for each code, summed over all
// event loops.
func (d *Dispatcher) errorCodes() map[string]int64 {
	sum := make(map[string]int64)
	for _, s := range d.allStats() {
		s.mu.Lock()
		for code, n := range s.codes {
			sum[code] += n
		}
		s.mu.Unlock()
	}
	return sum
}

// CallStats holds the counters of a command on one event loop.
type CallStats struct {
	Calls    atomic.Int64
	Rejected atomic.Int64 // calls that were refused before the command ran
	Failed   atomic.Int64 // calls that ran and replied with an error

	exact     timedCalls                // those that had to be timed, and stand only for themselves
	samples   timedCalls                // those that were chosen at random, and stand for all others
	durations atomic.Pointer[durations] // durations of the timed calls; nil: none was timed
}

// unlistedStats returns new counters that INFO does not show.
func (d *Dispatcher) unlistedStats() *Stats {
	return &Stats{calls: make([]CallStats, len(d.all)), codes: make(map[string]int64)}
}

// NewStats returns new counters, and includes them in the sums that INFO shows.
// They are never freed.
func (d *Dispatcher) NewStats() *Stats {
	stats := d.unlistedStats()
	d.mu.Lock()
	stats.lane = 1 + len(d.stats) // lane 0 is for changes that no command makes
	d.stats = append(d.stats, stats)
	d.mu.Unlock()
	return stats
}

// allStats returns the counters of all event loops.
func (d *Dispatcher) allStats() []*Stats {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.stats[:len(d.stats):len(d.stats)]
}

// resetStats sets all counters to 0, for CONFIG RESETSTAT.
func (d *Dispatcher) resetStats() {
	d.vitals.freed.Store(d.footprint().Freed)
	d.vitals.unlinked.Store(0)
	d.eviction.resetStats()
	for _, s := range d.allStats() {
		s.Commands.Store(0)
		s.Hits.Store(0)
		s.Misses.Store(0)
		s.Errors.Store(0)
		s.mu.Lock()
		clear(s.codes)
		s.mu.Unlock()
		for i := range s.calls {
			s.calls[i].Calls.Store(0)
			s.calls[i].exact.reset()
			s.calls[i].samples.reset()
			s.calls[i].Rejected.Store(0)
			s.calls[i].Failed.Store(0)
			s.calls[i].durations.Store(nil)
		}
	}
}

// Publish adds the counts of the context to c.stats, where other goroutines can
// read them. An event loop calls it once per iteration.
func (c *Context) Publish() {
	c.publishFastCounts()
	publish(&c.commands, &c.stats.Commands)
	publish(&c.hits, &c.stats.Hits)
	publish(&c.misses, &c.stats.Misses)
}

// sum returns the sum of a counter over all event loops.
func (d *Dispatcher) sum(counter func(*Stats) *atomic.Int64) (sum int64) {
	for _, s := range d.allStats() {
		sum += counter(s).Load()
	}
	return sum
}

func commandsOf(s *Stats) *atomic.Int64 { return &s.Commands }

// publish adds *counter to the shared counter `to`, and resets *counter to 0.
func publish(counter *int64, to *atomic.Int64) {
	if *counter > 0 {
		to.Add(*counter)
		*counter = 0
	}
}
