package sweep

import (
	"fmt"
	"strconv"

	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// A point whose run fails is left out, and the sweep goes on with the other points.
// But a failure may also be that of the whole setup, such as a server that is gone.
// So it counts as the point's own only when a later run of another point succeeds.

// pointFailure is a failed run, after which no run has succeeded yet.
type pointFailure struct {
	index int
	err   error
}

// leaveOut leaves out a point whose run has failed. It returns an error if the sweep
// cannot go on. record may be nil.
func (s *series) leaveOut(index int, record *results.Record, err error) error {
	s.unconfirmed = append(s.unconfirmed, pointFailure{index, err})
	if s.journal.LeftOut == nil {
		s.journal.LeftOut = map[int]string{}
	}
	s.journal.LeftOut[index] = err.Error()
	harmed := record != nil && len(record.Harm) > 0
	switch {
	case harmed:
		return s.blame(pointFailure{index, err})
	case len(s.journal.active()) == 0:
		return s.blame(s.unconfirmed[0])
	}
	return nil
}

// confirm notes that a run has succeeded, so that the failures before it were those of their points.
func (s *series) confirm() {
	for _, f := range s.unconfirmed {
		s.progress.Say("%s is left out: %v", s.points[f.index].Name, f.err)
	}
	s.unconfirmed = nil
}

// takeBack takes the points back into the sweep whose failures may not be their own,
// so that a later command tries them again.
func (s *series) takeBack() {
	for _, f := range s.unconfirmed {
		delete(s.journal.LeftOut, f.index)
	}
	s.unconfirmed = nil
}

// blame returns a failure as an error that names its point.
func (s *series) blame(f pointFailure) error {
	return fmt.Errorf("%s: %w", s.points[f.index].Name, f.err)
}

// runError returns why a run does not count, or nil.
func runError(record *results.Record, err error) error {
	if err != nil {
		return err
	}
	return assess.Run(record).Stopped()
}

// checkUnchanged returns an error if a point's server is no longer that of its first
// run, so that the rounds cannot be pooled.
func (s *series) checkUnchanged(index int, record *results.Record) error {
	first, err := s.firstRun(index, record)
	if err != nil {
		return err
	}
	if changes := compare.TargetChanges(first, record); changes != "" {
		return fmt.Errorf("%s: the server or its settings have changed since %s (%s): undo the change, or begin again in another folder",
			s.points[index].Name, first.Started.Format(timeLayout), changes)
	}
	return nil
}

// firstRun returns the sweep's first run on the server of a point, or else the given one.
func (s *series) firstRun(index int, record *results.Record) (first *results.Record, err error) {
	server := s.serverOf(index)
	if first = s.first[server]; first != nil {
		return first, nil
	}
	first = record
	for i := range s.points {
		if s.journal.Runs[i] > 0 && s.serverOf(i) == server {
			if first, err = results.ReadRun(s.runner.Path(runFolder(0, i))); err != nil {
				return nil, err
			}
			break
		}
	}
	s.first[server] = first
	return first, nil
}

// serverOf returns a text that is the same for the points on one existing server.
func (s *series) serverOf(index int) string {
	if system := &s.points[index].setup.System; system.Attached() {
		return system.Target
	}
	return strconv.Itoa(index)
}
