package events

import (
	"context"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/load/timeline"
	"slotbench/targets/nodes"
)

// cue tells when a step is due. Both methods return false if it never will be, for example because
// the load has ended.
type cue interface {
	// awaitLead returns shortly before the step is due. The step is then planned again, and its
	// pause probe begins.
	awaitLead(ctx context.Context) bool
	awaitDue(ctx context.Context) bool
}

// cueOf returns the cue of a step in a load that began at start.
func (r *Runner) cueOf(s *step, start time.Time) cue {
	switch {
	case s.Next:
		nearProgram := s.Kind == timeline.Exec || (s.Previous != nil && s.Previous.Kind == timeline.Exec)
		return &nextCue{Runner: r, step: s, calm: calmWait{needsAgreement: nearProgram}}
	case s.During:
		return duringCue{Runner: r, step: s}
	}
	at, timed := s.Due(r.timeline.Duration())
	return clockCue{Runner: r, step: s, start: start, at: at, timed: timed, requests: int64(float64(r.setup.Requests) * s.Share)}
}

// clockCue is the cue of a step that is due at a time, or after a number of requests. If both are
// given, the earlier one counts. If neither is, the step is due at once.
type clockCue struct {
	*Runner
	step     *step
	start    time.Time
	at       time.Duration // counts only if timed is set
	timed    bool
	requests int64 // that must have ended; 0: they do not count
}

// checksLead is how long before a migration its lasting checks begin: their 20 round trips at 250 ms.
const checksLead = 5 * time.Second

func (c clockCue) awaitLead(ctx context.Context) bool {
	c.checkAhead(ctx)
	return c.await(ctx, max(c.at/2, c.at-baselineLead), c.requests/2)
}

func (c clockCue) awaitDue(ctx context.Context) bool {
	if c.timed && c.requests == 0 {
		c.step.DueAt = c.start.Add(c.at)
	}
	return c.await(ctx, c.at, c.requests)
}

// checkAhead makes the lasting checks of the step's moves, so that they begin on time at a distance.
func (c clockCue) checkAhead(ctx context.Context) {
	s := c.step
	cluster, can := c.target.Cluster.(nodes.AheadChecker)
	if can && len(s.Moves) > 0 && c.target.Attached() && c.setup.Mover == nil && c.await(ctx, c.at-checksLead, c.requests/4) {
		cluster.CheckAhead(ctx, s.Moves, s.MovesBy)
	}
}

func (c clockCue) await(ctx context.Context, at time.Duration, requests int64) bool {
	return c.Poll(ctx, eventPrecision, func() bool {
		if requests > 0 && c.countedRequests() >= requests {
			return true
		}
		if c.timed {
			return time.Since(c.start) >= at
		}
		return requests == 0
	})
}

// countedRequests returns how much of the load's number of requests has ended.
func (c clockCue) countedRequests() int64 {
	live := c.recorder.Live()
	return live.Requests - live.Conditional
}

// nextCue is the cue of a step that begins when the one before it has ended, and the cluster is calm.
type nextCue struct {
	*Runner
	step *step
	calm calmWait
}

func (c *nextCue) awaitLead(ctx context.Context) bool {
	for _, planned := range c.step.Awaited() {
		earlier := c.timeline.steps[planned.Number-1]
		if !c.Poll(ctx, watch.ServePoll, earlier.over.Load) || !earlier.succeeded() {
			return false
		}
	}
	return c.awaitCalm(ctx, &c.calm, max(c.step.Calm/2, c.step.Calm-baselineLead))
}

func (c *nextCue) awaitDue(ctx context.Context) bool {
	due := c.awaitCalm(ctx, &c.calm, c.step.Calm)
	c.step.Unrest = c.calm.ignored
	return due
}

// duringCue is the cue of a step that begins as soon as the one before it is under way.
type duringCue struct {
	*Runner
	step *step
}

func (c duringCue) awaitLead(ctx context.Context) bool {
	previous := c.step.earlier
	return c.Poll(ctx, eventPrecision, func() bool { return previous.near.Load() || previous.over.Load() }) && previous.near.Load()
}

func (c duringCue) awaitDue(ctx context.Context) bool {
	previous := c.step.earlier
	if !c.Poll(ctx, eventPrecision, func() bool { return previous.underWay.Load() != nil || previous.over.Load() }) {
		return false
	}
	since := previous.underWay.Load()
	if since == nil {
		return false
	}
	c.step.DueAt = *since
	return !previous.over.Load() || previous.succeeded()
}
