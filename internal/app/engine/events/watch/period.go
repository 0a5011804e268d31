package watch

import (
	"time"

	"slotbench/internal/app/engine/outage"
	"slotbench/internal/redis/slot"
)

// Period is the time of a step or an outage, with the node that it concerns. Read it only after the
// Watch has ended, or else from the goroutine that carries out its step.
type Period struct {
	Begun, Ended time.Time // zero if it has not begun or ended
	OpenAt       int64     // its start on the load driver's clock
	HaveClock    bool      // OpenAt is known
	Window       int       // number of its window in the recorder, or results.NoWindow
	InRecord     int       // 1-based index in the record's Events; 0: none

	NodeIndex int         // -1: none, or the node does not exist yet
	Telling   []slot.Slot // those of its slots that show whether that node serves; see Nodes.Telling
	CutOff    []int       // in a partition, the nodes without a majority, whose writes may be lost
	OnReplica bool        // its process was a replica at the start, so no failover follows
	HandsOver bool        // the node was asked to become a replica

	Parts        *outage.Division // those of the witness at the start
	FailsFrom    int64            // no earlier failure belongs to it, on the driver's clock
	ShutAt       int64            // when the clients had recovered, on that clock; 0: they have not
	Survey       Survey           // guarded by the lock of Nodes
	Unplanned    bool             // it is that of an Outage
	ProcessEnded bool             // the node's process has ended; set in an outage only
	EveryNode    bool             // nothing singles out the node of this outage; set after the load
}

// Outage is the absence of a node that none of the run's own events has caused.
type Outage struct {
	Period
	Noticed time.Time

	// Package account sets these after the load.
	Cause   int  // number of the step whose program has caused it; 0: none has
	Stalled bool // it was found only then, as a gap in the requests
}

// Stamp sets the start of a step's period to now.
func (w *Watch) Stamp(p *Period) {
	p.Parts = w.Witness.Division()
	p.Begun = time.Now()
	p.OpenAt, p.HaveClock = w.Clock.At(p.Begun)
	p.FailsFrom = p.OpenAt - int64(ErrorLead)
}

// ExpectFailures opens the window of a step that makes requests fail, so that these raise no alarm.
// It also follows the step's node if that may be replaced. Shut or ShutWhenRecovered closes the window.
func (w *Watch) ExpectFailures(p *Period, mayFailOver bool) {
	w.expected.Add(1)
	if mayFailOver {
		w.observe(p)
	}
	p.Window = w.recorder.OpenWindow(p.OpenAt, int64(ErrorLead))
}
