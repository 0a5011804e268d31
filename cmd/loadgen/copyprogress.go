package main

import (
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
)

// watch shows the progress of the copy until end is called.
func (o *copyOptions) watch() (end func()) {
	begun := time.Now()
	return o.progress.Watch(func() live.Status { return copyStatus(o.job.Options.Progress, time.Since(begun)) })
}

// say prints a message about the copy on stderr.
func (o *copyOptions) say(text string) { o.progress.Say("loadgen: %s", text) }

// copyStatus describes the progress of a copy.
func copyStatus(p *keycopy.Progress, took time.Duration) live.Status {
	if p.Following.Load() {
		lag := max(time.Millisecond, time.Duration(p.LagNanos.Load()))
		return live.Status{
			Step: "following", Count: "less than " + human.Seconds(lag.Seconds()) + " behind",
			Details: []string{"Ctrl-C ends it", human.Counted(p.Followed.Load(), "change") + " since the initial copy"},
		}
	}
	bytes := p.Bytes.Load()
	status := live.Status{Step: "copying", Details: []string{
		human.Counted(p.Keys.Load(), "key"), human.Bytes(bytes), human.Bytes(float64(bytes)/took.Seconds()) + "/s",
	}}
	if again := p.Verifying.Load(); again != nil {
		status = live.Status{Step: "verifying"}
		p = again
	}
	if expected := p.Expected.Load(); expected > 0 {
		status.Share = float64(p.Seen.Load()) / float64(expected)
	}
	return status
}
