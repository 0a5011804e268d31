package events

import (
	"context"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// backingOff is a cluster in which the replica of node 3 must wait.
type backingOff struct {
	targets.Cluster
	wait time.Duration
}

func (c backingOff) ElectionWait(_ context.Context, node int) (slot.Node, time.Duration) {
	if node != 3 {
		return slot.Node{}, 0
	}
	return slot.Node{Host: "replica", Port: 1}, c.wait
}

// failingBack returns a failover of node 0, which node 3 has replaced.
func failingBack(t *testing.T, wait time.Duration) (*Runner, *step) {
	r, s := runnerOf(&plan.Step{Event: timeline.Event{Kind: timeline.Failover}})
	r.target.Cluster = backingOff{wait: wait}
	r.nodes.Slots.Replace(0, 3)
	return r, s
}

func TestAFailoverIsNotOrderedAfterTheLoad(t *testing.T) {
	r, s := failingBack(t, time.Hour)
	r.setup.Tell = func(string) { r.EndLoad() }
	r.runStep(t.Context(), time.Now(), s)
	_, notices := r.Outcomes(measured(r), nil, false)
	if got := notices.Texts(); len(got) != 1 || !strings.Contains(got[0], "replica:1 could stand") {
		t.Errorf("got %v, want the reason why the event was not reached", notices)
	}
}

func TestAFailoverThatWaitedIsLate(t *testing.T) {
	r, s := failingBack(t, time.Nanosecond)
	r.setup.Tell = func(string) {}
	if !r.awaitBackoff(t.Context(), time.Now(), s) {
		t.Fatal("the event is not due after its wait")
	}
	s.Begun = time.Now()
	if _, notices := r.Outcomes(measured(r), nil, false); !notices.Has(plan.EventLate) {
		t.Errorf("got %v, want a late event", notices)
	}
}
