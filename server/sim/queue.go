package sim

import (
	"time"

	"slotbench/server/internal/gossip"
)

// kind is the kind of an event.
type kind uint8

const (
	ticks    kind = iota // the machine's next tick is due
	wakes                // a suspended process resumes
	knocks               // a connection request arrives
	connects             // the process that has dialled is informed that its link is open
	arrives              // a message arrives; if there is none, the other end has closed the link
	breaks               // one end is informed that its link is broken
	retries              // TCP retransmits the messages that a partition has held back
)

// clockTick is the shortest interval between two ticks of a machine.
const clockTick = 100 * time.Millisecond

// event is something that happens at a certain time. Runs of package gossip use
// the fields from kind to message. Runs of package raft use only the do field.
type event struct {
	at      time.Duration
	order   uint64 // position among the events at the same time
	kind    kind
	side    uint8 // the end of conn at which the event happens
	life    int   // process.life when the event was added; the event is dropped if the process has ended since
	process *process
	conn    *conn
	message *gossip.Message
	do      func()
}

func (e *event) before(other *event) bool {
	return e.at < other.at || e.at == other.at && e.order < other.order
}

// queue is a heap of events. The next event is the first element. Events at the
// same time keep the order in which they were added.
type queue struct {
	events []event
	added  uint64
}

func (q *queue) add(e event) {
	q.added++
	e.order = q.added
	q.events = append(q.events, e)
	i := len(q.events) - 1
	for i > 0 {
		parent := (i - 1) / 4
		if !e.before(&q.events[parent]) {
			break
		}
		q.events[i] = q.events[parent]
		i = parent
	}
	q.events[i] = e
}

// next removes and returns the next event before end. It returns false if there
// is none.
func (q *queue) next(end time.Duration) (event, bool) {
	if len(q.events) == 0 || q.events[0].at >= end {
		return event{}, false
	}
	first := q.events[0]
	last := len(q.events) - 1
	e := q.events[last]
	q.events[last] = event{}
	q.events = q.events[:last]
	if last == 0 {
		return first, true
	}
	i := 0
	for {
		least := 4*i + 1
		if least >= last {
			break
		}
		for child := least + 1; child < min(4*i+5, last); child++ {
			if q.events[child].before(&q.events[least]) {
				least = child
			}
		}
		if !q.events[least].before(&e) {
			break
		}
		q.events[i] = q.events[least]
		i = least
	}
	q.events[i] = e
	return first, true
}
