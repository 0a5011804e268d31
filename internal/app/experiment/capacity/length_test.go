package capacity

import (
	"testing"
	"time"

	"slotbench/internal/app/experiment/capacity/search"
)

func TestTrialsOutlastTheWaitsOfAnIteration(t *testing.T) {
	open := &Experiment{ChoosesTrial: true, ChoosesHold: true}
	for wait, want := range map[time.Duration]time.Duration{0: 2 * time.Second, 20 * time.Millisecond: 2 * time.Second, time.Second: 5 * time.Second} {
		p := search.Plan{Trial: search.DefaultTrial}
		if err := open.fitTrials(&p, wait); err != nil || p.Trial != want || p.Hold != 10*want {
			t.Errorf("a wait of %s: trials of %s, holds of %s: %v", wait, p.Trial, p.Hold, err)
		}
	}
	if err := new(Experiment).fitTrials(&search.Plan{Trial: 2 * time.Second}, time.Second); err == nil {
		t.Error("a given trial of two waits was taken")
	}
}
