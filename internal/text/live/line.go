// Package live shows on stderr what a command is doing: its step, how far that is, and the
// time left. A terminal gets one line that is redrawn, and a log a plain line every minute,
// or after a few seconds if it is still empty.
//
// A program writes all its output through its Line, which erases itself first. The Line
// only reads what the work counts anyway, so it asks no server and delays no request.
package live

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"slotbench/internal/base/background"
	"slotbench/internal/text/human"
)

const (
	patience  = time.Second // a command that ends sooner shows nothing
	drawEvery = 200 * time.Millisecond
	logFirst  = 5 * time.Second
	logEvery  = time.Minute // well below the ten minutes of silence after which some CI services end a job
)

// eraseLine moves the cursor to the start of its line, and clears the line.
const eraseLine = "\r\x1b[K"

// Line is the progress of a program. Its methods may be called from several goroutines.
type Line struct {
	// Terminal says whether the line is redrawn. It must not change after Start.
	Terminal bool
	stderr   io.Writer

	mu      sync.Mutex
	muted   bool
	command string // stands in for a step, until the command prints its result
	series  Series
	ends    time.Time     // when the series is expected to end
	poll    func() Status // nil: no step is under way
	pace    pace
	drawn   bool // the terminal shows the line
	midLine bool // the cursor is behind other text, such as a question
	empty   bool // stderr is a file or a pipe, and has got nothing yet
}

// New returns a Line that prints on stderr.
func New(stderr io.Writer) *Line {
	_, isFile := stderr.(*os.File) // nobody waits for a buffer, whose text should not depend on the machine's speed
	return &Line{stderr: stderr, Terminal: human.IsTerminal(stderr), empty: isFile}
}

// Start keeps the line up to date until stop is called. Once ctx has ended, the line says
// that the command is stopping.
func (l *Line) Start(ctx context.Context) (stop func()) {
	began := time.Now()
	logged := began
	stopUpdates := background.Repeat(drawEvery, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.muted || (l.poll == nil && l.command == "") {
			return true
		}
		now := time.Now()
		text := l.text(now, ctx.Err() != nil)
		due := (l.empty && now.Sub(began) >= logFirst) || (l.poll != nil && now.Sub(logged) >= logEvery)
		switch {
		case l.Terminal && !l.midLine && now.Sub(began) >= patience:
			fmt.Fprint(l.stderr, eraseLine+text)
			l.drawn = true
		case !l.Terminal && due:
			fmt.Fprintln(l.stderr, now.UTC().Format("15:04:05Z"), text)
			logged = now
			l.empty = false
		}
		return true
	})
	return func() {
		stopUpdates()
		l.End()
	}
}

// text returns the line as it is now. The caller must hold l.mu.
func (l *Line) text(now time.Time, stopping bool) string {
	status := Status{Step: l.command}
	if l.poll != nil {
		status = l.poll()
	}
	series := l.series
	series.Left = l.ends.Sub(now)
	if stopping {
		series = Series{Count: "stopping"}
	}
	return format(series, status, l.pace.describe(status, now), human.WidthOf(l.stderr))
}

// Mute makes the line show nothing from now on. Messages still pass.
func (l *Line) Mute() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.muted = true
}

// SetCommand names the work of the whole command. A terminal shows it between the steps.
func (l *Line) SetCommand(doing string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.command = doing
}

// SetSeries says of which run the following steps are a part, and ends the current step.
func (l *Line) SetSeries(s Series) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.series = s
	l.ends = time.Now().Add(s.Left)
	l.poll = nil
}

// Watch replaces the current step by one whose status poll returns, until end is called.
// poll runs in another goroutine. It must not block or print.
func (l *Line) Watch(poll func() Status) (end func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.poll = poll
	l.midLine = false // the user has answered
	return l.End
}

// Watcher is the method Watch of a Line, as an option of a library. It may be nil.
type Watcher func(poll func() Status) (end func())

// Begin calls w, unless it is nil.
func (w Watcher) Begin(poll func() Status) (end func()) {
	if w == nil {
		return func() {}
	}
	return w(poll)
}

// End ends the current step, and erases the line.
func (l *Line) End() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.poll = nil
	l.pace = pace{}
	l.erase()
}

func (l *Line) erase() {
	if l.drawn {
		fmt.Fprint(l.stderr, eraseLine)
		l.drawn = false
	}
}
