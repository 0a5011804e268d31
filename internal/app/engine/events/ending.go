package events

import (
	"context"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/load/request"
	"slotbench/internal/load/timeline"
)

// This file ends a load whose length depends on its events. Call its methods after Start.

// Overtime is the longest time by which events prolong a load that was given no length.
const Overtime = 10 * time.Minute

// EndWhenCalm ends a load that began at start when all events have been carried out, and the
// cluster is calm again. If the events are due by the clock, the load lasts at least for its
// planned duration, and exactly for that if they have ended by then.
func (r *Runner) EndWhenCalm(ctx context.Context, start time.Time, end *request.End) {
	t := r.timeline
	planned := t.Duration()
	if t.IsSequence() {
		planned = 0
	}
	r.Go(func() {
		endedInTime := r.Poll(ctx, eventPrecision, func() bool { return t.allOver() || time.Since(start) >= planned }) && t.allOver()
		if !endedInTime && planned > 0 && r.GoesOn(ctx) {
			r.setup.Tell("the load goes on until its events have ended; --duration sets a fixed length")
		}
		if !r.Poll(ctx, watch.ServePoll, t.allOver) {
			return
		}
		if endedInTime && !t.RunsPrograms() { // the effect of a program may follow its end
			end.Set(int64(planned))
		} else if r.awaitCalm(ctx, &calmWait{}, timeline.DefaultCalm) {
			end.Set(int64(max(planned, time.Since(start))))
		}
	})
}

// longestTail limits the wait for redirects. At 500 requests a second to 1,000 moved slots, two
// workers have then met 98 % of them.
const longestTail = 16 * time.Second

// awaitLearnt waits until the migrations that are repeated for a p99 have caused no new redirect for
// eventsTail. Otherwise a quick move would have fewer only because its load ends sooner.
func (r *Runner) awaitLearnt(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, longestTail-plan.EventsTail)
	defer cancel()
	for _, s := range r.timeline.steps {
		if s.ForP99 && s.learning != nil {
			r.Poll(ctx, watch.ClientsEvery, func() bool {
				_, latest := s.learning.count()
				return time.Since(latest) >= plan.EventsTail
			})
		}
	}
}

// EndWithEvents ends a load that began at start once the last event has finished and eventsTail
// has passed.
func (r *Runner) EndWithEvents(ctx context.Context, start time.Time, end *request.End) {
	r.Go(func() {
		r.done.Wait()
		r.Wait(context.WithoutCancel(ctx), plan.EventsTail)
		r.awaitLearnt(ctx)
		end.Set(int64(time.Since(start)))
	})
}
