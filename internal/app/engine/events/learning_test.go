package events

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

var twoMoves = []targets.Move{{Slot: 1, To: 1}, {Slot: 2, To: 1}}

// Each word is a request with a MOVED: its worker, its slot, and the node that served it.
func TestRedirectsOfOneMove(t *testing.T) {
	for name, c := range map[string]struct {
		requests string
		wholeMap bool
		want     int64
	}{
		"each worker learns each slot": {"a1b a2b b1b b2b", false, 4},
		"several were under way":       {"a1b a1b a1b", false, 3},
		"back and forth":               {"a1b a1a a1b a2b a1a a1b", false, 2},
		"returned meanwhile":           {"a1a a1b", false, 1},
		"another slot":                 {"a3b", false, 0},
		"one map for all":              {"a1b b1b a1a b2b b2a a2b", true, 2},
	} {
		l := newLearning(twoMoves, c.wholeMap)
		for word := range strings.FieldsSeq(c.requests) {
			l.Record(int(word[0]-'a'), &request.Request{Slot: slot.Slot(word[1] - '0'), Outcome: request.Outcome{Node: int16(word[2] - 'a')}})
		}
		if got, _ := l.count(); got != c.want {
			t.Errorf("%s: %d redirects, want %d", name, got, c.want)
		}
	}
}

func TestLoadGoesOnWhileClientsLearn(t *testing.T) {
	for redirects, want := range map[int]time.Duration{0: plan.EventsTail, 5: 5*time.Second + plan.EventsTail, 60: longestTail} {
		synctest.Test(t, func(t *testing.T) {
			r, s := runnerOf(&plan.Step{ForP99: true})
			s.learning = newLearning(twoMoves, false)
			var load sync.WaitGroup
			load.Go(func() {
				for range redirects {
					time.Sleep(time.Second)
					s.learning.Record(0, &request.Request{Slot: 1, Outcome: request.Outcome{Node: 1}})
				}
			})
			defer load.Wait()
			began := time.Now()
			r.EndWithEvents(t.Context(), began, new(request.End))
			r.AwaitEnd()
			if got := time.Since(began); got != want {
				t.Errorf("with redirects for %d s, the load went on for %s, want %s", redirects, got, want)
			}
		})
	}
}
