// Package account turns the facts of a measurement into the events and migrations of its record. It
// asks no server, and reads no clock.
//
// slowrequests.go alone decides when a slow request is downtime.
package account

import (
	"slices"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/app/engine/pauses"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// History holds the steps and outages of a run, as far as they have happened.
type History struct {
	Target  targetstate.Target
	Steps   []*StepFacts // in the order of the plan
	Outages []*watch.Outage
	Slots   *watch.SlotMap
	Downs   map[int]bool // an entry for each node that has been down, which is true if it still is
}

// Facts holds all that is known at the end of a measurement.
type Facts struct {
	History
	Planned     *plan.Plan
	Measurement *metrics.Measurement
	Addrs       []string  // of all nodes, also of those that have joined
	Origin      time.Time // of the load driver's clock; zero: no request has ended

	Clients []outage.Part       // the availability of the slots as clients saw it; nil: not recorded
	Parts   *outage.Division    // those of Clients at the end
	Others  *foreignmoves.Watch // has ended, and holds the migrations of others; nil: not watched
	Levels  LevelSource         // nil: no readings were taken

	LastCall watch.RollCall // after the load, if a program has run
	Timeout  time.Duration  // the longest wait of the load for a reply; 0: unknown

	NeedsReplicas bool // the load reads from replicas, or waits for them
	Blocks        bool // it has commands that wait for other clients
	OwnTimes      bool // an experiment has chosen the times of the events, and expects them to queue
	OtherMover    bool // the cluster's own Migrate did not move the slots
	Disturbed     bool // owners of slots may have changed in an unplanned way
	DriverFailed  bool // the load's driver itself has failed
}

// StepFacts is a step of the plan, with what became of it.
type StepFacts struct {
	*plan.Step
	watch.Period
	moveOutcome
	programOutcome

	Err     error
	Detail  string
	DueAt   time.Time // zero if that is unknown, or it waits for calm
	Unrest  string    // why the cluster was not calm when the step began all the same
	Backoff *Backoff  // nil unless it made the step late

	Lasts        bool // the step affects the cluster even after it was carried out
	OutlivedLoad bool
	Interrupted  bool // the run was, when the step ended

	Probe     *pauses.Probe // has measured how long slots went unserved; nil: not measured
	ProbeLeft error         // why keys of the pause probe may remain; nil: none do

	Standby  *slot.Node         // its process, if that has never been a primary; NodeIndex is then its first primary
	Shutdown time.Duration      // from SIGTERM to the exit
	Version  string             // the server that binary= has started
	Forced   bool               // a failover was ordered with FORCE
	Split    *consistency.Split // counts the writes that nodes acknowledged while a partition cut them off; nil without a partition
}

// moveOutcome is what became of a step that moves slots.
type moveOutcome struct {
	Moves      []targets.Move    // those of the plan, unless they were chosen again
	Moved      []targets.Moved   // the slots of the last pass
	Passes     [][]targets.Moved // the slots of each pass; in a pass, all slots move in the same direction
	Readings   MoveReadings
	CPUSeconds *float64      // CPU time of all nodes while slots moved; nil: unknown
	InMigrate  time.Duration // of all passes, by the servers' own count; 0: unknown
	Learnt     int64         // the MOVED replies by which the clients learnt of one pass; 0: unknown
	Migration  int           // 1-based index in the record's Migrations; 0: none
}

// programOutcome is what became of a step that runs a program.
type programOutcome struct {
	Log      string         // path of its output; "": it has not been started
	CutShort bool           // the user has interrupted it
	Calmed   time.Time      // when the cluster had become calm after it; zero: the load ended first
	RollCall watch.RollCall // just before it
}

// onClock converts a time to the load driver's clock.
func (f *Facts) onClock(at time.Time) int64 { return int64(at.Sub(f.Origin)) }

// stepOf returns what became of a step of the plan, or nil for nil.
func (h *History) stepOf(planned *plan.Step) *StepFacts {
	if planned == nil {
		return nil
	}
	return h.Steps[planned.Number-1]
}

// programRan reports whether a program of the user's has begun.
func (h *History) programRan() bool {
	return slices.ContainsFunc(h.Steps, func(s *StepFacts) bool { return s.Log != "" })
}

// absences returns the periods of the steps and outages that have taken a node away.
func (h *History) absences() (all []*watch.Period) {
	for _, s := range h.Steps {
		if s.Kind.Has(timeline.Interrupts) {
			all = append(all, &s.Period)
		}
	}
	for _, o := range h.Outages {
		all = append(all, &o.Period)
	}
	return all
}

// Backoff is a wait that has made a failover late.
type Backoff struct {
	Replica string
	Wait    time.Duration
	Until   time.Duration // from the start of the load
}

// rollCallAfter returns the first roll call since a program has begun.
func (f *Facts) rollCallAfter(program *StepFacts) watch.RollCall {
	first := f.LastCall
	for _, s := range f.Steps {
		if at := s.RollCall.At; at.After(program.Begun) && at.Before(first.At) {
			first = s.RollCall
		}
	}
	return first
}
