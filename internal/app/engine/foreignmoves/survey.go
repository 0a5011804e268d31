package foreignmoves

import (
	"context"
	"maps"
	"sync"
	"time"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// survey follows the open slots of all primaries. Only the two nodes of a move list its slot,
// and a large slot is open for long before any other node hears of it.
type survey struct {
	asking sync.WaitGroup
	began  time.Time // of the last round

	mu      sync.Mutex
	pending map[int]bool // by node: it has not answered yet, perhaps because a MIGRATE blocks it
	open    map[int]map[slot.Slot]string
}

// surveyPerNode spaces the rounds in a large cluster, whose replies are long too.
const surveyPerNode = 20 * time.Millisecond

func surveyInterval(nodes int) time.Duration {
	return max(idleInterval, time.Duration(nodes)*surveyPerNode)
}

func newSurvey() *survey {
	return &survey{pending: map[int]bool{}, open: map[int]map[slot.Slot]string{}}
}

// round asks all nodes but one, if that is due. It waits only briefly: a later answer counts
// for the next reading.
func (s *survey) round(ctx context.Context, nodes []slot.Node, except int, ask func(context.Context, int, slot.Node) *clusternodes.View) {
	if time.Since(s.began) < surveyInterval(len(nodes)) {
		return
	}
	s.began = time.Now()
	answered := make(chan struct{}, len(nodes))
	asked := 0
	s.mu.Lock()
	for i, node := range nodes {
		if i == except || node.Away || s.pending[i] {
			continue
		}
		asked++
		s.pending[i] = true
		s.asking.Go(func() {
			s.note(i, ask(ctx, i, node))
			answered <- struct{}{}
		})
	}
	s.mu.Unlock()
	for patience := time.After(busyInterval); asked > 0; asked-- {
		select {
		case <-answered:
		case <-patience:
			return
		}
	}
}

// note takes a node's view, which is nil if the node is down.
func (s *survey) note(node int, view *clusternodes.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.pending, node)
	delete(s.open, node)
	if view != nil {
		s.open[node] = view.Open
	}
}

// all returns the slots that any node had open when it last answered, with their peers.
func (s *survey) all() map[slot.Slot]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[slot.Slot]string{}
	for _, open := range s.open {
		maps.Copy(all, open)
	}
	return all
}
