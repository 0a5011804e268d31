package account

import (
	"testing"
	"time"

	"slotbench/internal/app/engine/events/watch"
)

// Behind a proxy, a replica with all keys answers in place of the process that has ended.
func TestAnEndedProcessProvesNoLoss(t *testing.T) {
	ended := &watch.Outage{Period: watch.Period{Begun: time.Unix(1, 0), ProcessEnded: true}}
	ended.Survey.Returned = time.Unix(3, 0)
	if got, want := describeEnd(ended, time.Unix(9, 0)), "the node answered again within 2 s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
