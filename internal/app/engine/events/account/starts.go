package account

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/human"
)

// lateAfter is the delay from which an event is reported as late.
const lateAfter = time.Second

// warnOfStart warns if a step has not begun, or not as it was meant to.
func (f *filler) warnOfStart(s *StepFacts) {
	late := s.Begun.Sub(s.DueAt)
	switch failed := f.skippedFor(s); {
	case s.Backoff != nil:
		f.warnOfBackoff(s)
	case s.Begun.IsZero() && failed != nil:
		if failed.Step == s.Previous {
			f.notices.Add(eventSkipped.Newf("the steps after %q were skipped, since it had failed", failed.Text).About(failed.Text))
		}
	case s.Begun.IsZero() && s.Kind == timeline.Migrate && s.Previous == nil:
		f.notices.Add(migrationNotReached.New("nothing was migrated: the measurement ended before the migration was due"))
	case s.Begun.IsZero(): // the verdict says it
	case s.Unrest != "":
		f.notices.Add(eventNotCalm.Newf("the event %q began before the cluster was calm: %s", s.Text, s.Unrest).About(s.Text))
	case !s.DueAt.IsZero() && late > lateAfter && !s.ByFlag && !f.OwnTimes:
		f.notices.Add(plan.EventLate.Newf("the event %q began %s late%s", s.Text, human.Seconds(late.Seconds()), f.whyLate(s)).About(s.Text))
	}
}

// whyLate names the step for which a late one had to wait, as a clause; or returns "".
func (f *filler) whyLate(s *StepFacts) string {
	for _, earlier := range slices.Backward(f.Steps) {
		takeTurns := s.Kind.Has(timeline.Reshapes) && earlier.Kind.Has(timeline.Reshapes)
		if (takeTurns || earlier.Step == s.After) && !earlier.Begun.IsZero() && earlier.Begun.Before(s.Begun) && earlier.Ended.After(s.DueAt) {
			return fmt.Sprintf(", since it had to wait for %q; without at=, an event follows the one before it", earlier.Text)
		}
	}
	return ""
}

// warnOfBackoff says that a back-off has delayed a step, or kept it from being reached.
func (f *filler) warnOfBackoff(s *StepFacts) {
	b := s.Backoff
	if s.Begun.IsZero() {
		f.notices.Add(eventNotReached.Newf("the event %q was not reached: %s could stand for election again only at %s%s",
			s.Text, b.Replica, human.Seconds(b.Until.Seconds()), f.Planned.LengthAdvice(b.Until)).About(s.Text))
		return
	}
	f.notices.Add(plan.EventLate.Newf("the event %q began %s late, when %s could stand for election again",
		s.Text, human.Seconds(b.Wait.Seconds()), b.Replica).About(s.Text))
}

// skippedFor returns the step whose failure has ended a step's sequence, or nil. One that the end of the run
// has cut off does not count.
func (h *History) skippedFor(s *StepFacts) *StepFacts {
	for earlier := h.stepOf(s.Previous); earlier != nil; earlier = h.stepOf(earlier.Previous) {
		if earlier.Err != nil && !earlier.CutShort && !errors.Is(earlier.Err, context.Canceled) {
			return earlier
		}
	}
	return nil
}
