package results

import (
	"cmp"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
)

// Migration is an event that moved slots under load.
type Migration struct {
	Slots             int         `json:"slots"` // number of moved slots
	Asked             int         `json:"asked"`
	From              string      `json:"from"`
	To                string      `json:"to"`
	Strategy          string      `json:"strategy"` // key-by-key, atomic, pushed; if Observed, also mixed or ""
	Batch             int         `json:"batch"`    // keys moved by one command; 0: the servers decide
	Keys              int64       `json:"keys"`
	Bytes             int64       `json:"bytes"` // length of the keys' names and contents; -1 if unknown
	AtSeconds         float64     `json:"at_seconds"`
	Seconds           float64     `json:"seconds"`
	SlotMillis        *Spread     `json:"slot_ms"` // duration for each slot
	MBPerSec          float64     `json:"mb_per_sec"`
	PauseMillis       *float64    `json:"pause_ms"`            // longest gap between successful requests on any one probed slot; null: no slot was probed
	PauseResolution   float64     `json:"pause_resolution_ms"` // the probes' interval: shorter pauses are not visible
	PauseBefore       *float64    `json:"pause_before_ms"`     // PauseMillis of the same slots before the migration
	ProbedSlots       int         `json:"probed_slots"`
	ProbeRequests     int64       `json:"probe_requests"`
	Lost              int64       `json:"lost"`
	Doubled           int64       `json:"doubled"`
	Unknown           int64       `json:"unknown"`
	P99BeforeUS       *float64    `json:"p99_before_us"` // null: too few samples
	P99DuringUS       *float64    `json:"p99_during_us"`
	DuringLowerBounds LowerBounds `json:"during_lower_bounds_from_us,omitempty" csv:"-"`
	P99AfterUS        *float64    `json:"p99_after_us"`
	SamplesBefore     int64       `json:"samples_before"`
	SamplesDuring     int64       `json:"samples_during"`
	SamplesAfter      int64       `json:"samples_after"`
	Redirects         *Redirects  `json:"redirects"` // during and after the migration, of all legs together
	Error             string      `json:"error,omitempty"`
	// Legs is the number of times that the slots moved, if they moved back
	// and forth. It is 0 if they moved once. Keys and Bytes count one move,
	// and Seconds is the median duration of a move.
	Legs int `json:"legs,omitempty"`
	// MovedOnce is the number of MOVED replies by which the clients first learnt of the move. It
	// is set if there are Legs and such replies, unless agents sent the load.
	MovedOnce *int64 `json:"moved_once,omitempty" csv:"-"`
	// RoundTripSeconds is the part of Seconds that round trips between loadgen and an existing
	// cluster took at least: their number times the fastest.
	RoundTripSeconds float64 `json:"round_trip_seconds,omitempty" csv:"-"`
	// BytesMethod is "counted", or "estimated" if the load changed the keys, or if they were too
	// many or too large to read whole. It is "" if Bytes is whatever the target has reported.
	BytesMethod string `json:"bytes_method,omitempty" csv:"-"`
	// LoadedLegs is set if the load ended after only so many legs. Seconds is then their median.
	LoadedLegs int `json:"loaded_legs,omitempty" csv:"-"`
	// OutlastedLoad is set if Seconds includes time without load. Idle servers move slots
	// faster, so it is then a lower bound.
	OutlastedLoad bool `json:"outlasted_load,omitempty"`
	// Phases divides the migration into its steps, in order. It is nil if
	// no steps were reported.
	Phases []MigrationPhase `json:"phases,omitempty"`
	// PhaseResolution is the resolution of the phase timings. It is 0 if the
	// servers report the timings themselves.
	PhaseResolution float64 `json:"phase_resolution_ms,omitempty"`
	// ServedMillis is the time from the beginning of the takeover until the
	// new owner answers ordinary requests, not only those after an ASK
	// redirect. It is the maximum over the probed slots, or null if no
	// slot was probed.
	ServedMillis *float64 `json:"served_ms,omitempty"`
	// CPUSeconds is the processor time of all nodes during the migration.
	// It is null if unknown.
	CPUSeconds *float64 `json:"cpu_seconds,omitempty"`
	// Roles is nil if somebody else moved the slots.
	Roles *Roles `json:"roles,omitempty" csv:"-"`
	// Nodes is nil if no slot began to move or their owners are unknown.
	Nodes []MigrationNode `json:"nodes,omitempty" csv:"-"`

	// The next four are set only if the run itself moved slots key by key.
	//
	// Mover names the rules by which it did. Times are comparable only under the same.
	Mover string `json:"mover,omitempty" csv:"-"`
	// ServerSeconds is the time in MIGRATE by INFO commandstats, as the mean of all legs.
	ServerSeconds float64 `json:"server_seconds,omitempty" csv:"-"`
	// BlockedMillis is the longest MIGRATE, if its source served no client meanwhile.
	BlockedMillis float64 `json:"blocked_ms,omitempty" csv:"-"`
	// OpenMillis is the longest time for which a slot was open.
	OpenMillis float64 `json:"open_ms,omitempty" csv:"-"`

	// Observed is set if somebody else moved the slots. Keys and Bytes are then -1,
	// and PauseMillis is the longest response time of the load's own requests.
	Observed *Observation `json:"observed,omitempty" csv:"-"`
}

// MigrationOf returns the migration that an event made, or nil.
func (r *Record) MigrationOf(e Event) *Migration {
	if (!timeline.Kind(e.Kind).Has(timeline.MovesSlots) && e.Kind != "") || e.Outcome == EventNotReached {
		return nil
	}
	return lists.Find(r.Migrations, func(m *Migration) bool { return m.AtSeconds == e.AtSeconds })
}

// TimedMoves returns the number of moves of which Seconds is the median.
func (m *Migration) TimedMoves() int { return cmp.Or(m.LoadedLegs, m.Legs, 1) }

// WhyLonger says why Seconds is only a lower bound, or returns "".
func (m *Migration) WhyLonger() string {
	const outlasted = "the load ended before the migration did"
	switch {
	case !m.OutlastedLoad:
		return m.Observed.WhyLonger()
	case m.Error != "": // it has failed or was interrupted, so a longer load would not help
		return outlasted
	}
	return outlasted + ": lengthen --duration"
}

// Observation says how much a run has seen of a migration that somebody else made.
type Observation struct {
	Ranges            []SlotRange `json:"ranges"`             // the slots that moved
	ResolutionSeconds float64     `json:"resolution_seconds"` // uncertainty of its start and its end
	// StartUnseen is set if keys may have moved before the first sign of it: the migration
	// was atomic and no node told its start, or was under way when the measurement began.
	StartUnseen       bool `json:"start_unseen"`
	Unfinished        bool `json:"unfinished"`         // slots were still moving when the load ended
	DuplicatesChecked bool `json:"duplicates_checked"` // the other nodes were searched for keys of its slots
	// Resting qualifies Unfinished: the load ended so soon after one of several steps that another may have followed.
	Resting bool `json:"resting,omitempty" csv:"-"`
	// LogError says why the nodes' lists of atomic migrations could not be read, if the start is unseen.
	LogError string `json:"log_error,omitempty"`
	// Program names the program of an exec event that made the migration; "": none did.
	Program string `json:"program,omitempty" csv:"-"`
}

// WhyLonger says why the migration may have taken longer than the run saw. It returns "" if
// all of it was seen, or o is nil.
func (o *Observation) WhyLonger() string {
	switch {
	case o == nil:
	case o.LogError != "":
		return "the nodes did not tell when the migration began (" + o.LogError + ")"
	case o.StartUnseen && o.Unfinished:
		return "neither the start nor the end of the migration was seen"
	case o.StartUnseen:
		return "the migration began before the measurement, or only the change of owners could be seen"
	case o.Resting:
		return "the load ended just after one of several steps, so more may have followed: lengthen --duration"
	case o.Unfinished:
		return "slots were still moving when the load ended"
	}
	return ""
}

// MigrationPhase is one step in moving slots to their new owner. It is timed
// by the clock of the machine that ran loadgen.
type MigrationPhase struct {
	Name          string  `json:"name"`       // snapshot, tail, pause, takeover
	AtMillis      float64 `json:"at_ms"`      // start of the phase for the first slot, counted from the beginning of that slot's move
	Millis        float64 `json:"ms"`         // sum over all slots; slots that move together count once
	LongestMillis float64 `json:"longest_ms"` // of one slot, or of slots that moved together
}

// Spread summarises a distribution by its minimum, median and maximum.
type Spread struct {
	Min    float64 `json:"min"`
	Median float64 `json:"median"`
	Max    float64 `json:"max"`
}

// MinWindowSamples is the minimum number of requests needed to compute a p99.
const MinWindowSamples = 1000

// MinMedianSamples is the same for the median around a migration. As for a p99, ten requests are slower.
const MinMedianSamples = 20

// Integrity holds the result of reading the written keys back after the run.
type Integrity struct {
	Slots   int   `json:"slots"` // slots whose keys were read back
	Keys    int64 `json:"keys"`
	Stamped int64 `json:"stamped"` // keys whose value identifies the write that stored it; the others are only checked for existence
	Lost    int64 `json:"lost"`    // keys whose last acknowledged, unexpired write is gone
	Doubled int64 `json:"doubled"` // keys on two primaries after the cluster had finished moving slots
	Unknown int64 `json:"unknown"` // keys that cannot be checked, because the outcome of a write is unknown
	// LostToEvents is the number of lost keys in slots of nodes that an
	// event killed or failed over. The target lost these keys because of
	// the event, not because of the migration.
	LostToEvents int64 `json:"lost_to_events"`
	// Unchecked is the number of keys that could not be read or would not show a lost write,
	// plus the writes that were not tracked. With any of them, Lost is a lower bound.
	Unchecked int64 `json:"unchecked,omitempty" csv:"-"`
	// Overwritten is the part of Unchecked that was written again after an outage, which hides a loss.
	Overwritten int64 `json:"overwritten,omitempty" csv:"-"`
	// Renewed is the part of Unchecked that was written again after a migration, while nothing else would show its loss.
	Renewed int64 `json:"renewed,omitempty" csv:"-"`
	// MissedReads is the number of reads in a run with a migration that found no key, although the preload had
	// written it and nothing may have removed it. With any of them, Lost is a lower bound.
	MissedReads int64 `json:"missed_reads,omitempty" csv:"-"`
	// QueueDoubt says why the queues among Unchecked may have lost more jobs than were counted.
	QueueDoubt string `json:"queue_doubt,omitempty" csv:"-"`
	// LeftOut is the number of migrated keys that were not checked, because the load may have deleted
	// them, or they have a TTL and may have expired or been evicted. They make Lost no lower bound.
	LeftOut int64 `json:"left_out,omitempty" csv:"-"`
	// FurtherLost is the number of lost increments beyond the first of each lost key.
	FurtherLost int64 `json:"further_lost,omitempty" csv:"-"`
	// UnsureIncrements is how many more may be lost, if as many unanswered or retried ones took effect.
	// UnsureKeys is the number of their keys that are not among Lost.
	UnsureIncrements int64 `json:"unsure_increments,omitempty" csv:"-"`
	UnsureKeys       int64 `json:"unsure_keys,omitempty" csv:"-"`
	// Misreported is the number of keys whose value comes from a write that
	// the server carried out, although the client got an error.
	Misreported int64    `json:"misreported,omitempty"`
	Examples    []string `json:"examples"` // of lost and doubled keys
	Note        string   `json:"note,omitempty"`
}
