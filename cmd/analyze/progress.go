package main

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/term"

	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/walk"
	"slotbench/internal/text/human"
)

// If work takes longer than progressAfter, and standard error is a terminal, a line
// shows its progress.
const (
	progressAfter = 2 * time.Second
	progressEvery = 200 * time.Millisecond
)

// eraseLine moves the cursor to the start of its line, and clears the line.
const eraseLine = "\r\x1b[K"

// watcher shows a line of progress. Readers add their byte counts to w.read.
type watcher struct {
	read  atomic.Int64 // the number of bytes read from the inputs
	scans walk.Progress
	ended chan struct{}
	group sync.WaitGroup

	mu     sync.Mutex
	stderr io.Writer
	shown  bool // the line is on the screen
}

// watchProgress shows how much of the inputs was read.
func watchProgress(stderr io.Writer, inputs []string) *watcher {
	total := totalBytes(inputs)
	return newWatcher(stderr, func(w *watcher, elapsed time.Duration) string {
		if done, keys := w.scans.Keys(); 0 < done && done < keys {
			return describeScan(done, keys, elapsed)
		}
		return describeReading(w.read.Load(), total, elapsed)
	})
}

// describeScan returns the progress of reading running servers.
func describeScan(done, keys int64, elapsed time.Duration) string {
	perSec := float64(done) / elapsed.Seconds()
	return fmt.Sprintf("reading: %d %% of %s, %s keys/s, %s left",
		100*done/keys, human.Counted(keys, "key"), human.Count(int64(perSec)), human.Seconds(float64(keys-done)/perSec))
}

// describeReading returns the progress of reading. total is negative if it is unknown.
func describeReading(read, total int64, elapsed time.Duration) string {
	seconds := elapsed.Seconds()
	if total <= 0 || read <= 0 || read > total {
		return fmt.Sprintf("reading: %s in %.0f s", human.Bytes(read), seconds)
	}
	share := float64(read) / float64(total)
	return fmt.Sprintf("reading: %.0f %% of %s, %s/s, %.0f s left",
		100*share, human.Bytes(total), human.Bytes(float64(read)/seconds), seconds*(1-share)/share)
}

// watchSearch shows how long the search for a plan has taken.
func watchSearch(stderr io.Writer) *watcher {
	return watchWork(stderr, "searching for a plan, %.0f s; Ctrl-C keeps the best so far")
}

// watchWork shows a line with the seconds that some work has taken.
func watchWork(stderr io.Writer, format string) *watcher {
	return newWatcher(stderr, func(_ *watcher, elapsed time.Duration) string { return fmt.Sprintf(format, elapsed.Seconds()) })
}

// watchSimulations shows how many simulations have ended.
func watchSimulations(stderr io.Writer, done *atomic.Int64) *watcher {
	return newWatcher(stderr, func(*watcher, time.Duration) string { return fmt.Sprintf("simulating caches, %d so far", done.Load()) })
}

// newWatcher shows the text that describe returns, from progressAfter on until the
// watcher is stopped.
func newWatcher(stderr io.Writer, describe func(w *watcher, elapsed time.Duration) string) *watcher {
	w := &watcher{ended: make(chan struct{}), stderr: stderr}
	if !isTerminal(stderr) {
		return w
	}
	begin := time.Now()
	w.group.Go(func() {
		for wait := progressAfter; w.sleep(wait); wait = progressEvery {
			w.draw(describe(w, time.Since(begin)))
		}
	})
	return w
}

// draw replaces the line of progress.
func (w *watcher) draw(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fmt.Fprint(w.stderr, eraseLine+text+" ")
	w.shown = true
}

// interrupt erases the line of progress, and keeps it away while write runs.
func (w *watcher) interrupt(write func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.shown {
		fmt.Fprint(w.stderr, eraseLine)
		w.shown = false
	}
	write()
}

// sleep waits for d and returns true. It returns false as soon as the watcher is
// stopped.
func (w *watcher) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-w.ended:
		return false
	}
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(interface{ Fd() uintptr })
	return ok && term.IsTerminal(int(file.Fd()))
}

// stop ends the display, and waits until its line is cleared.
func (w *watcher) stop() {
	close(w.ended)
	w.group.Wait()
	w.interrupt(func() {})
}

// totalBytes returns the total size of the inputs, or -1 if any input's size is
// unknown.
func totalBytes(inputs []string) int64 {
	total := int64(0)
	for _, name := range inputs {
		info, err := os.Stat(name)
		if name == "-" || err != nil || !info.Mode().IsRegular() {
			return -1
		}
		total += info.Size() + dfs.ShardBytes(name)
	}
	return total
}
