package interleave

import (
	"context"
	"time"

	"slotbench/internal/app/engine/machine"
	"slotbench/results"
)

// Participant lets one side take part in the slices.
type Participant struct {
	scheduler *Scheduler
	side      int
	left      int        // number of slices that this side still has
	moments   sliceNoise // when this side's slices were disturbed
}

// Participant returns the Participant of a side. The caller must call Leave after the run.
func (t *Scheduler) Participant(side int) *Participant {
	return &Participant{scheduler: t, side: side, left: len(t.order) / len(t.starts)}
}

// ready reports that the side is ready for its first slice. The caller passes
// the pids of the side's servers. The last side to become ready starts one
// Watch for all sides, so that the Watch does not mistake any side's servers
// for a disturbance.
func (s *Participant) ready(servers []int, watch func(servers []int) *machine.Watch) {
	t := s.scheduler
	t.mu.Lock()
	defer t.mu.Unlock()
	t.servers = append(t.servers, servers...)
	if t.missing--; t.missing > 0 {
		return
	}
	t.noise = watch(t.servers)
	t.began = time.Now()
	if t.noise != nil {
		t.noise.Begin(t.began)
	}
	t.starts[t.order[0]] <- struct{}{}
}

// take waits until the side's next slice begins.
func (s *Participant) take(ctx context.Context) error {
	t := s.scheduler
	select {
	case <-t.starts[s.side]:
		return nil
	case <-t.broken:
		if t.cut {
			return ErrTooShort
		}
		return errLeft
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// pass ends the side's slice and begins the next one. If the slices have proved
// too short, it ends them instead.
func (s *Participant) pass() {
	t := s.scheduler
	s.left--
	at := int(t.at.Add(1))
	last := at == len(t.order)
	groupEnded := at%len(t.starts) == 0
	if groupEnded && t.tooShort == nil && !t.plan.Whole() {
		t.tooShort = t.fit.judge(last)
	}
	switch {
	case last:
		t.noise.End()
		close(t.over)
	case t.tooShort != nil && !t.plan.Fixed:
		t.breakOff(true)
	default:
		t.starts[t.order[at]] <- struct{}{}
	}
}

// watched waits for the last slice of all sides, and returns the Watch that ran
// during the slices. noise is nil if there was none. complete is false if the
// slices ended early.
func (s *Participant) watched(ctx context.Context) (noise *machine.Watch, complete bool) {
	t := s.scheduler
	select {
	case <-t.over:
		return t.noise, true
	case <-t.broken:
	case <-ctx.Done():
	}
	return nil, false
}

// IsFirst reports whether the side is the first of its plan.
func (s *Participant) IsFirst() bool { return s.side == 0 }

// Share returns the share of the slices of all sides that have ended. Any goroutine may call it.
func (s *Participant) Share() float64 {
	return float64(s.scheduler.at.Load()) / float64(len(s.scheduler.order))
}

// Leave reports that a side's run has ended. If the side still had slices left,
// Leave ends the slices of all sides.
func (s *Participant) Leave() {
	if s.left > 0 {
		s.scheduler.breakOff(false)
	}
}

// Moments tells the side's recorder which of its timestamps fall in a disturbance.
func (s *Participant) Moments() results.Moments { return &s.moments }
