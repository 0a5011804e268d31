package preflight

import (
	"fmt"
	"slices"
	"time"

	"slotbench/internal/text/human"
)

// Length is the planned time of one run or of several.
type Length struct {
	Timed   time.Duration
	Untimed []string // the names of the phases whose time depends on the server's speed
	Least   bool     // more runs may follow
}

// Length returns the time of the run's phases.
func (s *Statement) Length() (l Length) {
	for _, p := range s.phases() {
		l.Timed += time.Duration(p.Seconds * float64(time.Second))
		if p.Seconds == 0 {
			l.Untimed = append(l.Untimed, p.Name)
		}
	}
	return l
}

// Add adds a number of runs like that of a statement, each on a target that is opened anew.
func (l *Length) Add(s *Statement, runs int) {
	each := s.Length()
	l.Timed += time.Duration(runs) * (s.Opening + each.Timed)
	for _, name := range each.Untimed {
		if !slices.Contains(l.Untimed, name) {
			l.Untimed = append(l.Untimed, name)
		}
	}
}

// Sentence says how long it takes in all, or returns "" if nothing is known.
func (l Length) Sentence() string {
	if l.Timed == 0 {
		return ""
	}
	text := "In all, it takes about "
	if l.Least {
		text = "In all, it takes at least "
	}
	if l.Timed < 5*time.Minute {
		text += fmt.Sprintf("%.0f s", max(1, l.Timed.Seconds()))
	} else {
		text += fmt.Sprintf("%.0f min", l.Timed.Minutes())
	}
	if len(l.Untimed) > 0 {
		text += ", without the " + human.Enumerate(l.Untimed, "and the")
	}
	return text + "."
}
