package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/base/await"
	"slotbench/internal/text/human"
)

// Intervals between a copy's progress updates. Updates are more frequent on a
// terminal.
const (
	copyDrawInterval = 200 * time.Millisecond
	copyLineInterval = 30 * time.Second
)

// watch prints the progress of the copy on stderr until end is called.
func (o *copyOptions) watch(ctx context.Context) (end func()) {
	every := copyLineInterval
	if o.progress.terminal {
		every = copyDrawInterval
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx)) // an interrupted copy still finishes its last writes
	var printing sync.WaitGroup
	begun := time.Now()
	printing.Go(func() {
		for await.Pause(ctx, every) == nil {
			line := copyProgress(o.job.Options.Progress, time.Since(begun))
			if o.progress.terminal {
				o.progress.ShowStep(line, 0)
			} else {
				o.say(line)
			}
		}
		o.progress.End()
	})
	return func() {
		stop()
		printing.Wait()
	}
}

// say prints a message about the copy on stderr.
func (o *copyOptions) say(text string) { o.progress.Say("loadgen: %s", text) }

// copyProgress returns a line that describes the progress of a copy.
func copyProgress(p *keycopy.Progress, took time.Duration) string {
	keys, bytes := p.Keys.Load(), p.Bytes.Load()
	seconds := took.Seconds()
	line := fmt.Sprintf("%s, %s, %s/s", human.Counted(keys, "key"), human.Bytes(bytes), human.Bytes(float64(bytes)/seconds))
	if p.Following.Load() {
		return fmt.Sprintf("following, less than %s behind; %s since the initial copy; Ctrl-C ends it",
			human.Seconds(max(time.Millisecond, time.Duration(p.LagNanos.Load())).Seconds()), human.Counted(p.Followed.Load(), "change"))
	}
	if p.Verifying.Load() {
		return line + ", verifying"
	}
	expected, seen := p.Expected.Load(), p.Seen.Load()
	if expected == 0 || seen == 0 {
		return line
	}
	share := min(1, float64(seen)/float64(expected))
	left := time.Duration(float64(took) * (1 - share) / share)
	return fmt.Sprintf("%3.0f %%  %s, about %s left", 100*share, line, left.Round(time.Second))
}
