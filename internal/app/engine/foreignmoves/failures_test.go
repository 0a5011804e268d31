package foreignmoves

import (
	"testing"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

func TestAFailureLiesBetweenTwoViews(t *testing.T) {
	w := NewWatch(targetstate.Target{Topology: slot.NewTopology(slot.DefaultCount, []slot.Node{{ID: "a"}})}, 1)
	if _, known := w.DeclaredFailed(0, time.Unix(9, 0)); known {
		t.Error("the time is known without a view")
	}
	for i, c := range []struct {
		flag             string
		earliest, latest int64
	}{{"master", 0, 9}, {"fail?", 1, 9}, {"fail", 1, 2}, {"fail", 1, 2}, {"master", 4, 9}} {
		view := clusternodes.View{Statuses: map[string]clusternodes.Status{"a": {Flags: []string{c.flag}}}}
		w.failures.note(&view, time.Unix(int64(i), 0))
		if at, _ := w.DeclaredFailed(0, time.Unix(9, 0)); at.Earliest.Unix() != c.earliest || at.Latest.Unix() != c.latest {
			t.Errorf("after view %d: got %v, want %+v", i, at, c)
		}
	}
}
