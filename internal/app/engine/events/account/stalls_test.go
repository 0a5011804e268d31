package account

import (
	"testing"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
)

// A program begins at second 1. The run notices at second 5 that it has ended the server's process.
func TestAGapBeforeALateRestartIsItsBeginning(t *testing.T) {
	const second = int64(time.Second)
	program := stepOf(timeline.Event{Kind: timeline.Exec})
	program.Log = "event-1.log"
	program.Begun = time.Unix(1, 0)
	restart := &watch.Outage{Noticed: time.Unix(5, 0)}
	restart.Begun = restart.Noticed
	restart.FailsFrom = 5 * second
	restart.HaveClock = true
	restart.ProcessEnded = true
	restart.Parts = outage.NewWitness(slot.Even(slot.DefaultCount, []slot.Node{{Host: "a", Port: 1}}), 1, nil).Division()
	restart.Telling = []slot.Slot{0}
	f := fillerOf(program)
	f.Outages = []*watch.Outage{restart}
	part := restart.Parts.PartOf(0)
	f.Clients = make([]outage.Part, part+1)
	for name, c := range map[string]struct {
		gap  stall
		want *watch.Outage
	}{
		"requests failed before it": {stall{part: part, from: 2 * second, until: 3 * second, failed: true}, restart},
		"they only waited":          {stall{part: part, from: 2 * second, until: 3 * second}, nil},
		"they failed after it":      {stall{part: part, from: 7 * second, until: 8 * second, failed: true}, nil},
	} {
		if got := f.restartAfter(c.gap, program); got != c.want {
			t.Errorf("%s: got %p, want %p", name, got, c.want)
		}
	}

	noticed := &watch.Outage{Noticed: time.Unix(3, 0)}
	noticed.Begun = time.Unix(2, 0)
	f.Outages = []*watch.Outage{noticed, restart}
	if f.joinEarlier(noticed) || !f.joinEarlier(restart) || !noticed.ProcessEnded {
		t.Error("the restart was not joined to the outage that the run had noticed before it")
	}
}
