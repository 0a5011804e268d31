package events

import (
	"testing"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/request"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// runnerOf returns a runner with one step, in a measurement on three nodes that has just begun.
func runnerOf(planned *plan.Step) (*Runner, *step) {
	planned.Number = 1
	line := &Timeline{Plan: &plan.Plan{Steps: []*plan.Step{planned}}}
	line.steps = newSteps(line.Steps)
	line.WatchNodes(targetstate.Target{Topology: slot.Even(slot.DefaultCount, make([]slot.Node, 3))})
	recorder := results.NewRecorder(results.RecorderOptions{Workers: 1, Ops: []string{"GET"}, Nodes: 3})
	r := NewRunner(line, Setup{Options: watch.Options{Recorder: recorder, Workers: 1}})
	r.Clock.Begin(time.Now())
	return r, line.steps[0]
}

// measured returns a measurement of ten seconds.
func measured(r *Runner) *metrics.Measurement {
	tally := request.Tally{End: int64(10 * time.Second)}
	return &metrics.Measurement{Tally: tally, Result: r.recorder.Result(tally, 100)}
}

func TestAFailoverWatchesNoSlotThatOthersHaveMoved(t *testing.T) {
	r, s := runnerOf(&plan.Step{Event: timeline.Event{Kind: timeline.Failover}})
	r.Others = new(foreignmoves.Watch)
	s.Telling = r.nodes.Slots.Owned(0)
	r.nodes.NotePass(time.Now(), nil, []targets.Moved{{Move: targets.Move{Slot: 0, To: 1}, Started: time.Now()}}, false)
	if !r.retell(s) || s.Telling[0] != 1 {
		t.Errorf("it watches slot %d, want 1", s.Telling[0])
	}
}
