package main

import (
	"fmt"
	"io"
	"math"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/spf13/pflag"
	"golang.org/x/term"

	"slotbench/internal/app/engine"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

// progressPrinter prints the progress of a command on stderr. On a terminal, it
// prints one line and updates it. Otherwise it prints one line for each phase, and
// one with the state so far after every logEvery of a phase.
type progressPrinter struct {
	mu    sync.Mutex
	w     io.Writer
	quiet bool
	// onlyWarnings silences all but Note and serious notices.
	onlyWarnings bool
	terminal     bool
	phase        string
	heading      string        // names the current run if there are several, otherwise ""
	logged       time.Duration // how far into its phase the last state was
	drawn        bool          // the terminal currently shows a progress line
}

// register adds the flag --quiet.
func (t *progressPrinter) register(f *pflag.FlagSet) {
	f.BoolVar(&t.quiet, "quiet", false, "print no progress on stderr")
}

// isTerminal reports whether w is a terminal.
func isTerminal(w io.Writer) bool {
	file, ok := w.(interface{ Fd() uintptr })
	return ok && term.IsTerminal(int(file.Fd()))
}

// eraseLine makes a terminal clear the current line, and go back to its start.
const eraseLine = "\r\x1b[K"

// Say prints a message on a line of its own.
func (t *progressPrinter) Say(format string, args ...any) {
	if !t.onlyWarnings {
		t.say(fmt.Sprintf(format, args...))
	}
}

// Notify prints a notice on a line of its own.
func (t *progressPrinter) Notify(n notice.Notice) {
	if n.Serious() || !t.onlyWarnings {
		t.say(string(n.Severity) + ": " + n.Text)
	}
}

func (t *progressPrinter) say(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.quiet {
		t.erase()
		fmt.Fprintln(t.w, text)
	}
}

// Note prints a message in spite of --quiet.
func (t *progressPrinter) Note(text string) { fmt.Fprintln(t.w, "loadgen:", text) }

// Remark is Note for something that has not gone wrong.
func (t *progressPrinter) Remark(text string) {
	if !t.onlyWarnings {
		t.Note(text)
	}
}

// InSeries reports whether the current run is one of several.
func (t *progressPrinter) InSeries() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.heading != ""
}

// BeginRun begins one of several runs. The formatted text is the run's heading.
// On a terminal, it prefixes the progress line. Otherwise it is printed once,
// and the run's phases are not printed.
func (t *progressPrinter) BeginRun(format string, args ...any) {
	heading := fmt.Sprintf(format, args...)
	if !t.terminal {
		t.Say("%s", heading)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heading = heading
}

// Show prints the state of a run.
func (t *progressPrinter) Show(s engine.State) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.terminal {
		t.log(s)
	}
	width, heading := human.WidthOf(t.w), ""
	if t.heading != "" {
		if !t.terminal {
			return
		}
		heading = t.heading + ": "
	}
	if width > 0 {
		width = max(1, width-utf8.RuneCountInString(heading))
	}
	t.print(s.Phase, heading+progressLine(s, width))
}

// logEvery is well below the ten minutes of silence after which some CI services end a job.
const logEvery = time.Minute

// log prints a state if it is the first in a new period of logEvery. The caller must hold t.mu.
func (t *progressPrinter) log(s engine.State) {
	if s.Elapsed/logEvery > t.logged/logEvery && !t.quiet && !t.onlyWarnings {
		fmt.Fprintln(t.w, time.Now().UTC().Format("15:04:05Z"), progressLine(s, 0))
	}
	t.logged = s.Elapsed
}

// ShowStep prints the current step, and the share of it that is done.
func (t *progressPrinter) ShowStep(step string, share float64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	line := step
	if share > 0 {
		line = fmt.Sprintf("%s, %.0f %%", step, 100*share)
	}
	t.print(step, line)
}

// print replaces the terminal's progress line with the given one. Without a
// terminal, it prints the name of each phase once. The caller must hold t.mu.
func (t *progressPrinter) print(phase, line string) {
	switch {
	case t.quiet || t.onlyWarnings:
	case t.terminal:
		fmt.Fprint(t.w, eraseLine+cut(line, human.WidthOf(t.w)))
		t.drawn = true
	case phase != t.phase:
		t.phase = phase
		fmt.Fprintln(t.w, phase)
	}
}

// End removes the progress line from the terminal.
func (t *progressPrinter) End() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.erase()
}

func (t *progressPrinter) erase() {
	if t.drawn {
		fmt.Fprint(t.w, eraseLine)
		t.drawn = false
	}
}

// cut shortens a line to the width of the terminal, because a line that wraps
// could not be overwritten. A width of 0 means no limit.
func cut(line string, width int) string {
	runes := []rune(line)
	if width <= 0 || len(runes) < width {
		return line
	}
	return string(runes[:width-1])
}

// progressLine describes a state in one line that is shorter than width. It
// begins with the most important values, and leaves out those for which there
// is no room.
func progressLine(s engine.State, width int) string {
	var parts []string
	add := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	if s.Share >= 0 {
		add("%-10s %3.0f %%", s.Phase, 100*s.Share)
	} else {
		add("%s", s.Phase)
	}
	if left := s.Elapsed.Seconds() * (1 - s.Share) / s.Share; s.Share > 0 && s.Elapsed >= time.Second && left >= 1 && s.P99US == 0 {
		add("%s left", human.Seconds(math.Round(left)))
	}
	if s.Requests > 0 {
		add("%s", human.Ops(s.OpsPerSec))
	}
	if s.P99US > 0 {
		add("p99 %s", human.Micros(s.P99US))
	}
	if s.HitRatio != nil && *s.HitRatio < 1 {
		add("%.1f %% hits", 100**s.HitRatio)
	}
	if s.Requests > 0 {
		add("%d errors", s.Errors)
	}
	if symptom := s.Symptom(); symptom != "" {
		add("%s", symptom)
	}
	if n := len(s.Agents); n > 0 {
		text := fmt.Sprintf("%d of %d agents", n-s.Lost, n)
		if s.LagP99US > 0 && s.Latest < n {
			text += fmt.Sprintf(", %s %.2f ms late", s.Agents[s.Latest], s.LagP99US/1e3)
		}
		add("%s", text)
	}
	if s.P50US > 0 {
		add("p50 %s", human.Micros(s.P50US))
	}
	if s.Requests > 0 {
		add("%d requests", s.Requests)
	}
	line := parts[0]
	for _, part := range parts[1:] {
		if width > 0 && utf8.RuneCountInString(line+"  "+part) >= width {
			break
		}
		line += "  " + part
	}
	return line
}
