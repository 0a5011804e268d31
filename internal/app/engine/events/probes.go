package events

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"slotbench/internal/app/engine/pauses"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// addProbes gives a pause probe to the first steps that move slots or put some at
// risk.
func (r *Runner) addProbes() error {
	if r.setup.NewProbeDriver == nil || !r.target.IsCluster() {
		return nil
	}
	probed := 0
	for _, s := range r.timeline.steps {
		watched := s.moves
		for _, risked := range s.telling {
			watched = append(watched, targets.Move{Slot: risked})
		}
		if len(watched) == 0 || probed == maxProbedEvents {
			continue
		}
		probed++
		driver, err := r.setup.NewProbeDriver()
		if err != nil {
			return err
		}
		pace := pauses.PaceFor(r.setup.ProbeInterval, r.setup.Rate, len(s.posts))
		s.probe = pauses.New(driver, pauses.Options{
			Pace: pace, Moves: watched, Posts: s.posts, Prefix: r.setup.Prefix, Seed: r.setup.Seed, Count: r.target.Topology.Count(),
		})
		if n := len(s.probe.Slots()); probed == 1 && r.target.Attached() {
			r.setup.Tell(fmt.Sprintf("pause probes send %.3g ops/s to %s of each event, and see pauses from %s on; "+
				"--pause-probes off disables them", float64(n)/pace.Interval.Seconds(), human.Counted(n, "slot"), pace.Resolution().Round(time.Millisecond/10)))
		}
	}
	return nil
}

// postsOf returns a slot that stays on each node of some moves, since a MIGRATE blocks its two
// nodes as a whole. If none stays, it takes the last to leave, or the first to arrive.
func postsOf(before *slot.Topology, moves []targets.Move) []slot.Slot {
	posts := map[int]slot.Slot{}
	moving := map[slot.Slot]bool{}
	for _, m := range moves {
		moving[m.Slot] = true
		posts[m.From] = m.Slot
		if _, has := posts[m.To]; !has {
			posts[m.To] = m.Slot
		}
	}
	for node := range posts {
		for s := range slot.In(before.Owned(node)) {
			if !moving[s] {
				posts[node] = s
				break
			}
		}
	}
	return slices.Compact(slices.Sorted(maps.Values(posts)))
}

// removeProbes removes the keys of a step's pause probe, even after an interruption.
// It ignores failures while a node is down, since that node has lost its keys.
func (r *Runner) removeProbes(ctx context.Context, s *step) {
	ctx, cancel := cleanup.Within(ctx, targetstate.StatsTimeout)
	defer cancel()
	if err := s.probe.RemoveKeys(ctx); !r.nodes.AnyDown() {
		s.probeLeft = err
	}
}

// probeKeysMoved returns how many of the pause probe's keys moved with their slots.
func (s *step) probeKeysMoved() (n int) {
	if s.probe == nil {
		return 0
	}
	for _, probed := range s.probe.Slots() {
		if slices.ContainsFunc(s.moved, func(m targets.Moved) bool { return m.Slot == probed }) {
			n++
		}
	}
	return n
}

// warnOfProbe warns of what went wrong in a step's pause probe.
func (f *filler) warnOfProbe(s *step) {
	if s.probe == nil {
		return
	}
	for _, problem := range s.probe.Result().Problems {
		f.notices.Addf(pauseProbeProblem, "pause probe: %s", problem)
	}
	if s.probeLeft != nil && !f.target.Attached() { // on an attached target, the Tracker tries again
		f.notices.Addf(pauseProbeKeysLeft, "pause probe: %s", s.probeLeft)
	}
}
