package pauses

import (
	"testing"
	"time"

	"slotbench/internal/load/request"
)

// A primary holds writes from 1 s to 3 s, and then refuses them until 6 s.
func TestReadOnlyEndsAHoldUnlessTheLoadGotItToo(t *testing.T) {
	const ms = int64(time.Millisecond)
	p := &Probe{targets: []probeTarget{{slot: 7}}}
	p.during = newGaps(p.targets)
	for due := 100 * ms; due <= 7000*ms; due += 100 * ms {
		r := &request.Request{Slot: 7, Write: true, Due: due}
		r.Written = due
		r.Done = due
		if 1000*ms <= due && due < 6000*ms {
			r.Status = request.Failed
			r.Err = "READONLY"
			r.Done = max(due, 3000*ms)
		}
		p.during.Record(0, r)
	}
	for loadWasRefused, want := range map[bool]time.Duration{false: 2 * time.Second, true: 5 * time.Second} {
		holds := p.Holds(loadWasRefused)
		if len(holds) != 1 || holds[0].Until.Sub(holds[0].From) != want || holds[0].Failed != loadWasRefused {
			t.Errorf("the load was refused: %t; got %+v, want one hold of %s", loadWasRefused, holds, want)
		}
	}
}
