package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/base/await"
	"slotbench/internal/text/human"
	"slotbench/targets/admin"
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

// copyLatency appends the latency of one side, the source or the target, during
// the copy.
func copyLatency(b *strings.Builder, side string, l *keycopy.Latency) {
	if l == nil {
		return
	}
	p99 := func(q admin.Quantiles) string { return human.Seconds(q.P99.Seconds()) }
	fmt.Fprintf(b, "p99 latency of the %s: %s before, %s during, %s after\n", side, p99(l.Before), p99(l.During), p99(l.After))
}

// copySummary returns the summary of a copy as text.
func copySummary(s *keycopy.Summary, dry bool) string {
	var b strings.Builder
	did, deleted := "copied", "deleted"
	if dry {
		did = "to be copied"
		deleted = "to be deleted"
	}
	seconds := max(s.Took.Seconds(), 1e-3)
	fmt.Fprintf(&b, "%s %s, %s in %s: %s/s, %s keys/s\n", human.Counted(s.Keys, "key"), did, human.Bytes(s.Bytes),
		human.Seconds(seconds), human.Bytes(float64(s.Bytes)/seconds), human.Count(int64(float64(s.Keys)/seconds)))
	for _, line := range []struct {
		keys int64
		what string
	}{
		{s.Replaced, "of them replaced a key of the target"},
		{s.Unchanged, "were copied before, and are unchanged"},
		{s.Deleted, deleted + " on the target: they were copied before, and the source no longer has them"},
		{s.Rewritten, "written again, since the target had lost them or may have"},
		{s.Kept, "not copied: the target has them already"},
		{s.LeftOut, "left out by the filters"},
		{s.Expired, "expired or were deleted before they could be copied"},
		{s.Unserved, "NOT copied: the source holds them in slots that it does not serve"},
		{s.OtherDBs, "not copied: they are in databases other than 0"},
	} {
		if line.keys > 0 {
			fmt.Fprintf(&b, "  %s %s\n", human.Count(line.keys), line.what)
		}
	}
	for _, r := range s.Refused {
		fmt.Fprintf(&b, "  %s of type %s NOT copied, such as %q: the target answers: %s\n", human.Count(r.Keys), r.Kind, r.Example, r.Reason)
	}
	for _, u := range s.Unread {
		did := "NOT COPIED"
		if u.FromReplica {
			did = "COPIED FROM THE REPLICA, which may lack the last writes"
		}
		fmt.Fprintf(&b, "  %s: %s. Then start the same command again\n", did, u.Unserved)
	}
	for _, text := range s.Warnings {
		fmt.Fprintf(&b, "  %s\n", text)
	}
	if l := s.Latency; l != nil {
		copyLatency(&b, "source", l.Source)
		copyLatency(&b, "target", l.Target)
	}
	if s.Followed > 0 {
		fmt.Fprintf(&b, "%s followed since the initial copy\n", human.Counted(s.Followed, "change"))
	}
	if v := s.Verified; v != nil {
		fmt.Fprintf(&b, "verified: %s same, %s changed on the source since, %s different\n", human.Count(v.Same), human.Count(v.Changed), human.Count(v.Different))
		if v.ButRead > 0 {
			fmt.Fprintf(&b, "  counted as same, %s for which the target does not know how many entries each group has read (entries-read, lag)\n", human.Counted(v.ButRead, "stream"))
		}
		for _, name := range v.Examples {
			fmt.Fprintf(&b, "  DIFFERENT %q\n", name)
		}
	}
	if w := s.Switched; w != nil {
		fmt.Fprintf(&b, `CLIENTS MAY SWITCH to the target: it has everything that the source has
  acknowledged. From pausing the source to this all-clear took %s.
  The source holds writes until %s. What it acknowledges after that is not
  copied: by then, have every client use the target, or stop the source.
`, human.Seconds(w.Held.Seconds()), w.Until.Format("15:04:05"))
	}
	return b.String()
}
