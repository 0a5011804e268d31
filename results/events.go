package results

// Event is something that happened on the run's timeline.
type Event struct {
	AtSeconds float64 `json:"at_seconds"` // when it began, from the start of the measurement
	Seconds   float64 `json:"seconds"`    // its duration; a kill lasts until the node serves again
	Name      string  `json:"name"`       // "migration", "node killed", …
	Detail    string  `json:"detail"`     // a short description
	Kind      string  `json:"kind"`       // migrate, plan, stop, kill, start, failover, partition, add-node, remove-node, replace-node, command, save, rewrite, exec; outage: not caused by the run
	Text      string  `json:"text"`       // the event in the user's words
	Target    string  `json:"target"`     // addresses of the nodes concerned
	Outcome   string  `json:"outcome"`    // EventDone, EventFailed or EventNotReached
	Error     string  `json:"error,omitempty"`
	// Interrupted is set if the event has failed because the user interrupted its program.
	Interrupted bool `json:"interrupted,omitempty" csv:"-"`
	// ToBeExpected reports whether failed requests are an expected effect
	// of the event rather than a problem with the run.
	ToBeExpected bool `json:"errors_expected"`
	// Observed is set for a migration or failover that the run did not make itself.
	Observed bool `json:"observed,omitempty" csv:"-"`
	// CausedBy is set if that, or an outage, was the effect of a program that the run started.
	// It is the position of the program's event among the record's Events, from 1.
	CausedBy int `json:"caused_by,omitempty" csv:"-"`
	// Version names the server with which the event has started a node again, if it was given one.
	Version string `json:"version,omitempty" csv:"-"`

	PauseMillis     *float64 `json:"pause_ms"`            // longest gap between successful requests on any one probed slot; null: no slot was probed
	PauseResolution float64  `json:"pause_resolution_ms"` // shorter pauses are not visible
	PauseBefore     *float64 `json:"pause_before_ms"`     // PauseMillis of the same slots before the event
	ProbedSlots     int      `json:"probed_slots"`

	Before *Window `json:"before"` // figures for the period before the event; null: the event was not reached, or ended after the load
	During *Window `json:"during"`
	After  *Window `json:"after"`

	// FirstFailed and LastFailed are the times at which the first and the last
	// request were sent that failed because a slot had no server. They are null
	// if no request failed.
	FirstFailed *float64 `json:"first_failed_seconds"`
	LastFailed  *float64 `json:"last_failed_seconds"`
	Unavailable *float64 `json:"unavailable_seconds"` // longest outage of any one slot
	Successor   string   `json:"successor"`           // address of the node that took over the slots; "": none did, or not known
	Outage      *Outage  `json:"outage"`              // null: the event takes no node away
}

// The outcomes of an event.
const (
	EventDone       = "done"
	EventFailed     = "failed"
	EventNotReached = "not reached" // the run ended before the event
)

// Outage describes how clients and the other servers saw the absence of a node.
// Timestamps are relative to the start of the measurement. A null timestamp
// means that the stage was not observed.
type Outage struct {
	// ClusterUnavailable is the longest period in which requests failed or
	// waited and none succeeded on any slot.
	ClusterUnavailable float64 `json:"cluster_unavailable_seconds"`
	// Resolution is the uncertainty of the client-side timings: the mean
	// interval between two requests to one node's slots.
	Resolution float64       `json:"resolution_seconds"`
	Ranges     []OutageRange `json:"ranges"` // by the node that initially owned the slots; empty: no request failed or waited
	// Unfinished reports whether the load ended before a request to the node's
	// slots succeeded again. The length of the outage is then a lower bound.
	Unfinished bool `json:"unfinished,omitempty"`
	// UnavailableAtMost is set if requests were slow for longer than Event.Unavailable, and nothing
	// tells whether the outage held them. Its length then lies between the two.
	UnavailableAtMost *float64 `json:"unavailable_at_most_seconds,omitempty" csv:"-"`
	// WritesHeld reports whether Event.Unavailable is the time for which the primary held writes,
	// as the pause probe measured it.
	WritesHeld bool `json:"writes_held,omitempty" csv:"-"`
	// Replica reports whether the node was a replica. Its absence has no stages of a failover.
	Replica bool `json:"replica,omitempty" csv:"-"`

	Requests   int64            `json:"requests_failed"`
	ErrorKinds map[string]int64 `json:"error_kinds"`
	Unanswered int64            `json:"unanswered"` // failed requests without a reply

	// When the other servers reported each stage of the failover.
	Suspected *float64 `json:"suspected_seconds"`         // a server suspected the node: PFAIL, or subjectively down
	Agreed    *float64 `json:"agreed_seconds"`            // the servers agreed that the node was down: FAIL, or objectively down
	Election  *float64 `json:"election_seconds"`          // a replica requested votes
	Promoted  *float64 `json:"promoted_seconds"`          // a replica became the primary
	Served    *float64 `json:"served_seconds"`            // requests succeeded again on every affected node's slots
	StagesBy  float64  `json:"stages_resolution_seconds"` // uncertainty of these timestamps
	// AgreedEarlier reports whether the servers had agreed before the run first asked them.
	// Agreed is then an upper bound.
	AgreedEarlier bool `json:"agreed_earlier,omitempty" csv:"-"`
	// NameChanged is when the target's host name got the address of the successor.
	NameChanged *float64 `json:"name_changed_seconds,omitempty"`
	// Late is how long requests kept failing or waiting after the slots were
	// being served again, because the clients had not yet switched to the
	// new owner.
	Late *float64 `json:"clients_late_seconds,omitempty"`
	// TimeoutSeconds is how long the load waited for a reply, if requests timed out. Clients
	// leave a frozen primary only after that time.
	TimeoutSeconds float64 `json:"timeout_seconds,omitempty" csv:"-"`

	Returned   *float64 `json:"returned_seconds"` // the node answered again
	ReturnedAs string   `json:"returned_as"`      // "primary" or "replica"; "": it did not return

	LostWrites *int64 `json:"lost_writes"` // keys in the node's slots whose last acknowledged write is gone; null: unknown
	// LostWritesAtLeast is true if some of these keys could not be checked.
	LostWritesAtLeast bool `json:"lost_writes_at_least,omitempty" csv:"-"`
	// LostWritesShared is true if another outage may have lost some of these writes, and lists them too.
	LostWritesShared bool `json:"lost_writes_shared,omitempty" csv:"-"`
	// FurtherLost and UnsureIncrements are those of Integrity, for the node's slots.
	FurtherLost      int64 `json:"further_lost,omitempty" csv:"-"`
	UnsureIncrements int64 `json:"unsure_increments,omitempty" csv:"-"`

	// SplitWrites is the number of writes that a partitioned node
	// acknowledged before the partition healed. They are lost if
	// another node took over its slots. Null means that there was no
	// partition.
	SplitWrites *int64   `json:"split_writes,omitempty"`
	SplitUntil  *float64 `json:"split_until_seconds,omitempty"` // time of the last of these writes; null: there was none
}

// OutageRange describes how clients saw slots that one node initially owned.
// Slots that events move have entries of their own.
type OutageRange struct {
	Node        string      `json:"node"` // its address
	Slots       []SlotRange `json:"slots"`
	FirstFailed *float64    `json:"first_failed_seconds"` // null: requests waited, none failed
	LastFailed  *float64    `json:"last_failed_seconds"`
	Unavailable float64     `json:"unavailable_seconds"`
	Failed      int64       `json:"requests_failed"`
}

// The role in which a node came back.
const (
	ReturnedPrimary = "primary"
	ReturnedReplica = "replica"
)
