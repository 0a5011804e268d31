package live

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"slotbench/internal/text/human"
)

// Status says how far a step is.
type Status struct {
	Step    string
	Share   float64  // of the step that is done, from 0 to 1; 0 or less: unknown
	Count   string   // the work that is done, such as "slot 94 of 1,000", or ""
	Details []string // the most important first, since those without room are left out
}

// Step returns the status of a step whose length is unknown.
func Step(name string) func() Status { return Part(name, 0) }

// Part returns the status of a step of which the given share is done.
func Part(step string, share float64) func() Status {
	return func() Status { return Status{Step: step, Share: share} }
}

// Timed returns the status of a step that begins now and is planned to take the given time.
func Timed(step string, length time.Duration) func() Status {
	began := time.Now()
	return func() Status { return Status{Step: step, Share: time.Since(began).Seconds() / length.Seconds()} }
}

// Items returns the status of a step that has dealt with some of its items, such as keys.
func Items[N int | int64](step string, done, total N, unit string) Status {
	count := human.Count(done) + " of " + human.Counted(total, unit)
	return Status{Step: step, Count: count, Share: float64(done) / float64(max(1, total))}
}

// Reading returns the status of a step that adds the bytes it reads to a counter. total is
// 0 if it is unknown.
func Reading(step string, counter *atomic.Int64, total int64) func() Status {
	return func() Status {
		read := counter.Load()
		if read > total || total == 0 { // some inputs are read twice
			return Status{Step: step, Count: human.Bytes(read)}
		}
		return Status{Step: step, Count: human.Bytes(read) + " of " + human.Bytes(total), Share: float64(read) / float64(total)}
	}
}

// Series says which of several runs is under way.
type Series struct {
	Count string        // such as "run 3 of 5"
	Name  string        // of the run, or ""
	Left  time.Duration // of the whole series; 0: unknown
}

// Counted returns the Series of total similar runs, of which made have ended since began.
func Counted(unit string, made, total int, began time.Time, name string) Series {
	s := Series{Count: fmt.Sprintf("%s %d of %d", unit, made+1, total), Name: name}
	if made > 0 {
		s.Left = time.Since(began) / time.Duration(made) * time.Duration(total-made)
	}
	return s
}

// String returns a heading such as "run 3 of 5, about 40s left: local:redis".
func (s Series) String() string {
	text := s.Count
	if s.Left >= time.Second {
		text += ", about " + Roughly(s.Left) + " left"
	}
	if s.Name != "" {
		text += ": " + s.Name
	}
	return text
}

// Roughly returns a duration in whole seconds, and a long one in whole minutes.
func Roughly(d time.Duration) string {
	if d >= 10*time.Minute {
		return strings.TrimSuffix(d.Round(time.Minute).String(), "0s")
	}
	return d.Round(time.Second).String()
}

// pace follows the share of a step over time.
type pace struct {
	step        string
	since       time.Time // when the step began, its share became known, or its count began again
	first, last float64   // the shares then and now
}

// describe notes a status. It returns the time left at the step's pace so far, or else the
// time that the step has taken. It returns "" in the first and in the last second.
func (p *pace) describe(s Status, now time.Time) string {
	if s.Step != p.step || s.Share < p.last || (s.Share > 0 && p.last <= 0) {
		*p = pace{step: s.Step, since: now, first: s.Share}
	}
	p.last = s.Share
	elapsed := now.Sub(p.since)
	if elapsed < time.Second {
		return ""
	}
	if s.Share <= p.first || s.Share >= 1 {
		return "for " + Roughly(elapsed)
	}
	if left := time.Duration(float64(elapsed) * (1 - s.Share) / (s.Share - p.first)); left >= time.Second {
		return Roughly(left) + " left"
	}
	return ""
}

// format returns a line that is shorter than width, because a line that wraps could not be
// overwritten. A width of 0 means no limit.
func format(series Series, s Status, clock string, width int) string {
	fits := func(text string) bool { return width <= 0 || utf8.RuneCountInString(text) < width }
	line := s.Step
	if s.Count != "" {
		line += "  " + s.Count
	} else if s.Share > 0 {
		line += fmt.Sprintf(" %3.0f %%", 100*min(1, s.Share))
	}
	if clock != "" {
		line += "  " + clock
	}
	if series.Count != "" {
		for name := []rune(series.Name); len(name) > 0 && !fits(series.String()+": "+line); {
			name = name[:len(name)-1]
			series.Name = string(name) + "…"
		}
		line = series.String() + ": " + line
	}
	for _, detail := range s.Details {
		if !fits(line + "  " + detail) {
			break
		}
		line += "  " + detail
	}
	if !fits(line) {
		return string([]rune(line)[:width-1])
	}
	return line
}
