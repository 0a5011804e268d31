package foreignmoves

import (
	"context"
	"testing"
	"time"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

func TestSurveyKeepsTheSlotOfABlockedNode(t *testing.T) {
	s := newSurvey()
	replies := make(chan *clusternodes.View, 1)
	round := func() {
		s.began = time.Time{}
		s.round(t.Context(), make([]slot.Node, 2), 0, func(context.Context, int, slot.Node) *clusternodes.View { return <-replies })
	}
	replies <- viewOf("0-4|5-8 open")
	round()
	s.asking.Wait()
	round()
	blocked := len(s.all())
	close(replies)
	s.asking.Wait()
	if down := len(s.all()); blocked != 1 || down != 0 {
		t.Errorf("%d slots are open while the node is blocked, and %d when it is down", blocked, down)
	}
}
