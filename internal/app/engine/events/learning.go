package events

import (
	"sync"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// learning counts the MOVED replies by which the load's clients learn of a move.
//
// If slots move back and forth, neither the sum nor the mean of all replies is what one move costs:
// a client notices some passes and misses others. So its replies count until it is first sent back.
type learning struct {
	source   map[slot.Slot]int
	wholeMap bool // see Setup.ReloadsSlotMap

	mu      sync.Mutex
	back    map[route]bool // has each route that got a MOVED; true once it was sent back to the source
	replies int64
	latest  time.Time // of the replies
}

// route is what one MOVED corrects: a worker's entry for a slot, or else the whole map.
type route struct {
	worker int
	slot   slot.Slot
}

func newLearning(moves []targets.Move, wholeMap bool) *learning {
	l := &learning{source: map[slot.Slot]int{}, wholeMap: wholeMap, back: map[route]bool{}}
	for _, move := range moves {
		l.source[move.Slot] = move.From
	}
	return l
}

// Record takes a request that got a MOVED.
func (l *learning) Record(worker int, q *request.Request) {
	source, moves := l.source[q.Slot]
	if !moves {
		return
	}
	var corrected route
	if !l.wholeMap {
		corrected = route{worker, q.Slot}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	back, told := l.back[corrected]
	back = back || int(q.Node) == source
	l.back[corrected] = back
	if !back || !told { // the slot may have returned while its first redirect was under way
		l.replies++
		l.latest = time.Now()
	}
}

// count returns the number of replies so far, and the time of the latest.
func (l *learning) count() (replies int64, latest time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.replies, l.latest
}
