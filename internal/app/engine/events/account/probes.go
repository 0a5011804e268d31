package account

import (
	"slices"

	"slotbench/targets"
)

// probeKeysMoved returns how many of the pause probe's keys moved with their slots.
func (s *StepFacts) probeKeysMoved() (n int64) {
	if s.Probe == nil {
		return 0
	}
	for _, probed := range s.Probe.Slots() {
		if slices.ContainsFunc(s.Moved, func(m targets.Moved) bool { return m.Slot == probed && m.Keys > 0 }) {
			n++
		}
	}
	return n
}

// warnOfProbe warns of what went wrong in a step's pause probe.
func (f *filler) warnOfProbe(s *StepFacts) {
	if s.Probe == nil {
		return
	}
	for _, problem := range s.Probe.Result().Problems {
		f.notices.Addf(pauseProbeProblem, "pause probe: %s", problem)
	}
	if s.ProbeLeft != nil && !f.Target.Attached() { // on an attached target, the Tracker tries again
		f.notices.Addf(pauseProbeKeysLeft, "pause probe: %s", s.ProbeLeft)
	}
}
