package plan

import (
	"time"

	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Step is one event of a run, planned for its target. It does not change once the plan is made.
type Step struct {
	timeline.Event
	Number    int  // its position in the plan, from 1
	ByFlag    bool // the event comes from the flag --migrate
	ByDefault bool // the user has not typed that flag
	ForP99    bool // see Settings.ForP99

	Aim     Aim
	Risked  []slot.Slot      // the slots that the plan expects on its node
	MovesBy targets.Strategy // how the slots are moved
	// Source and destination are the nodes that from= and to= name; -1: they name no single node.
	Source, Destination int

	After    *Step // must be carried out first: the kill of a start, or a restart before a failover; nil: none
	Previous *Step // the step that it follows in a sequence; nil: it is the first, or follows the clock

	demoted bool     // of a kill: its process is expected to be a replica by then
	doubts  []string // those of a plan file
}

// Aim holds the nodes and slots that a step is expected to act on. Failovers and programs may change them.
type Aim struct {
	NodeIndex int // -1: none, or the node does not exist yet
	Moves     []targets.Move
	Posts     []slot.Slot // one on each node of the moves; see PostsOf
	Named     []int       // the nodes that a partition event names
	CutOff    []int       // in a partition, the nodes without a majority, whose writes may be lost
}

// In a sequence, a step follows the one that was written before it. Nobody knows in advance how long
// that takes, so the step is planned for the earliest time at which it can begin:
//
//	add-node ─calm─▶ exec ──────────────calm─▶ failover ─calm─▶ end of the load
//	                   └─▶ kill at=during ─┘

// follow makes a step follow another, or the start of the load if that is nil. planned is the
// duration of the measurement.
func (s *Step) follow(previous *Step, planned time.Duration) {
	s.Previous = previous
	s.At = s.Calm
	if previous == nil {
		return
	}
	begins, _ := previous.Due(max(planned, 1))
	s.At += begins
	if s.Next {
		s.At += previous.For
	}
}

// Awaited returns the steps that must have ended before the next one: the previous step, and
// those that it overlaps.
func (s *Step) Awaited() (earlier []*Step) {
	for previous := s.Previous; previous != nil; previous = previous.Previous {
		earlier = append(earlier, previous)
		if !previous.During {
			break
		}
	}
	return earlier
}
