package workloads

import (
	"slices"

	"slotbench/internal/load/request"
)

// Copy implements request.Copier. A stream of command lines is not copied. Nor is one with
// iterations, whose steps must stay with one worker.
func (s *stream) Copy() (request.Source, bool) {
	if s.program.keyspace != nil || s.program.iterates {
		return nil, false
	}
	twin := *s
	twin.cursors = slices.Clone(s.cursors)
	for i, at := range twin.cursors {
		if at.written != nil {
			twin.cursors[i].written = new(*at.written)
		}
	}
	twin.made = request.Request{}
	return &twin, true
}

// Copy implements request.Copier.
func (s *constantSchedule) Copy() (request.Schedule, bool) {
	twin := *s
	return &twin, true
}

// Copy implements request.Copier.
func (s *poissonSchedule) Copy() (request.Schedule, bool) {
	twin := *s
	return &twin, true
}

// Copy implements request.Copier. The pieces never change, so both share them.
func (s *profileSchedule) Copy() (request.Schedule, bool) {
	twin := *s
	return &twin, true
}

// Copy implements request.Copier.
func (s *burstSchedule) Copy() (request.Schedule, bool) {
	twin := *s
	twin.single, _ = s.single.(request.Copier[request.Schedule]).Copy() // as all schedules above
	return &twin, true
}
