package main

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/spf13/pflag"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
)

// progressPrinter is the run.Progress of all commands. It adds messages to the live line,
// and gives a log the name of each run or phase.
type progressPrinter struct {
	*live.Line
	quiet bool
	// onlyWarnings silences all but Note and prominent notices.
	onlyWarnings bool

	mu       sync.Mutex
	inSeries bool
	phase    string // the latest one
}

// register adds the flag --quiet.
func (t *progressPrinter) register(f *pflag.FlagSet) {
	f.BoolVar(&t.quiet, "quiet", false, "print no progress on stderr")
}

// Say prints a message on a line of its own.
func (t *progressPrinter) Say(format string, args ...any) {
	if !t.onlyWarnings {
		t.say(fmt.Sprintf(format, args...))
	}
}

// Notify prints a notice on a line of its own, and a warning of lost data in spite of --quiet.
func (t *progressPrinter) Notify(n notice.Notice) {
	text := string(n.Severity) + ": " + n.Text
	switch {
	case notice.WarnsOfLoss(n):
		fmt.Fprintln(t.Stderr(), text)
	case n.IsProminent() || !t.onlyWarnings:
		t.say(text)
	}
}

func (t *progressPrinter) say(text string) {
	if !t.quiet {
		fmt.Fprintln(t.Stderr(), text)
	}
}

// Note prints a message in spite of --quiet.
func (t *progressPrinter) Note(text string) { fmt.Fprintln(t.Stderr(), "loadgen:", text) }

// Remark is Note for something that has not gone wrong.
func (t *progressPrinter) Remark(text string) {
	if !t.onlyWarnings {
		t.Note(text)
	}
}

// IsLog reports whether stderr is no terminal.
func (t *progressPrinter) IsLog() bool { return !t.Terminal }

// InSeries reports whether the current run is one of several.
func (t *progressPrinter) InSeries() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.inSeries
}

// BeginRun begins one of several runs. A log gets its heading in place of its phases.
func (t *progressPrinter) BeginRun(s live.Series) {
	t.SetSeries(s)
	if !t.Terminal {
		t.Say("%s", s)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inSeries = true
}

// Show shows the state of a run.
func (t *progressPrinter) Show(s engine.State) {
	t.Watch(func() live.Status { return statusOf(s) })
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.Terminal && !t.inSeries && s.Phase != t.phase {
		t.Say("%s", s.Phase)
	}
	t.phase = s.Phase
}

// statusOf describes the state of a run, the most important values first.
func statusOf(s engine.State) live.Status {
	status := live.Status{Step: s.Phase, Share: cmp.Or(s.Moving.Share, s.Share)}
	if s.Phase == progress.Probing { // the phase keeps its name in logs and as a label for Prometheus
		status.Step = "finding the peak"
	}
	add := func(format string, args ...any) {
		status.Details = append(status.Details, fmt.Sprintf(format, args...))
	}
	if s.Trial > 0 {
		status.Count = fmt.Sprintf("load %d, %3.0f %%", s.Trial, 100*s.Share)
	}
	if m := s.Moving; m.Slots > 0 {
		status.Count = fmt.Sprintf("slot %s of %s", human.Count(m.Moved+1), human.Count(m.Slots))
		if m.Pass > 1 {
			status.Count += fmt.Sprint(", pass ", m.Pass)
		} else if s.Share < 0 { // the run ends with its events
			status.Share = float64(m.Moved) / float64(m.Slots)
		}
	}
	if step := s.Step; step.Waits {
		status.Step = fmt.Sprintf("waiting for step %d of %d", step.Number, step.Of)
	} else if step.Number > 0 {
		status.Step = fmt.Sprintf("step %d of %d", step.Number, step.Of)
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
	return status
}
