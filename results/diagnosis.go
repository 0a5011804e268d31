package results

import (
	"slices"
	"time"
)

// Diagnosis explains the slow requests of a measurement with what the servers reported
// for the same moments. A cause is a large item in the account of a node's time, or an
// event that hurts clients.
type Diagnosis struct {
	// ThresholdUS is the response time from which a request counts as slow: p99, or
	// more if p99 is close to the fastest reply. AboveP99 says which of the two it is.
	ThresholdUS      float64        `json:"threshold_us"`
	AboveP99         bool           `json:"above_p99"`
	SlowRequests     int64          `json:"slow_requests"`
	Causes           []LatencyCause `json:"causes"`            // the cause of the most waiting first
	UnexplainedShare float64        `json:"unexplained_share"` // of the slow requests
	// Unexplained describes the long stalls without a cause, or is "".
	Unexplained string   `json:"unexplained,omitempty"`
	StallCount  int      `json:"stall_count"`
	Stalls      []Stall  `json:"stalls"`    // the longest MaxStalls, in the order of time
	RuledOut    []string `json:"ruled_out"` // what every node counts, and none has counted
	NotRead     []string `json:"not_read"`  // evidence that a node did not give, and why
	// Began is the time from which Stall.AtSeconds counts. It is zero if unknown.
	Began    time.Time     `json:"began,omitzero"`
	Accounts []TimeAccount `json:"accounts,omitempty"` // of each node that answered INFO
}

// MaxStalls is the largest number of stalls that a Diagnosis lists.
const MaxStalls = 200

// LatencyCause is one cause of slow requests.
type LatencyCause struct {
	Kind    string `json:"kind"`              // one of the constants whose names begin with Cause
	Node    string `json:"node"`              // where it delayed requests most; "" for the load generator
	Command string `json:"command,omitempty"` // in capitals
	Key     string `json:"key,omitempty"`     // a pattern, unless whole names were asked for
	Client  string `json:"client,omitempty"`  // OwnClient, OtherClient, or "" if unknown
	// ClientAddr is the address and name of the client, as the slow log has them.
	ClientAddr    string  `json:"client_addr,omitempty"`
	Stalls        int     `json:"stalls"`         // 0: it slowed a node down without stopping it
	StallMillis   float64 `json:"stall_millis"`   // the median stall
	LongestMillis float64 `json:"longest_millis"` // the longest stall
	Share         float64 `json:"share"`          // of the slow requests
	WaitShare     float64 `json:"wait_share"`     // of all waiting that stood out, also below the threshold
	Label         string  `json:"label"`          // a word or two, such as "KEYS" or "fork"
	Text          string  `json:"text"`           // what happened; if it has a share, this continues "the requests fell into"
	Remedy        string  `json:"remedy"`         // "": none follows from the evidence
	// Constant reports whether it delays all requests alike. Then it has no share of the slow
	// ones, and Text is a whole clause.
	Constant bool `json:"constant,omitempty"`
	// Setting is the parameter and the value that Remedy proposes, as for CONFIG SET, or "".
	Setting string `json:"setting,omitempty"`
}

// The kinds of a LatencyCause.
const (
	CauseFork          = "fork"
	CauseDelete        = "delete"
	CauseScript        = "script"
	CauseCommand       = "command"
	CauseFsync         = "fsync"
	CauseExpiry        = "expiry"
	CauseEviction      = "eviction"
	CauseTransfer      = "transfer"
	CauseServerTask    = "server-task"
	CauseClientPause   = "client-pause"
	CauseSaturation    = "saturation"
	CauseEvent         = "event"
	CauseLoadGenerator = "load-generator"
	CauseNetwork       = "network"
	CauseFrozen        = "frozen"
	CauseSlowNode      = "slow-node"
	CauseConnections   = "connections"
	CauseMonitor       = "monitor"
	CauseRefusal       = "refusal"
	CauseRestart       = "restart"
	CauseRoleChange    = "role-change"
)

// The values of LatencyCause.Client.
const (
	OwnClient   = "own"
	OtherClient = "other"
)

// Stall is a time in which a node answered nothing although a request was waiting.
type Stall struct {
	Node      string  `json:"node"`
	AtSeconds float64 `json:"at_seconds"` // since the measurement began
	Millis    float64 `json:"millis"`
	Cause     string  `json:"cause"`    // a kind of LatencyCause; "": unexplained
	Label     string  `json:"label"`    // as in LatencyCause
	Evidence  string  `json:"evidence"` // what the node reported for that time
	// EarlierMillis is by how much it may have begun before a request met it; 0 if the node timed it.
	EarlierMillis float64 `json:"earlier_millis,omitempty"`
	// Account is estimated from the readings around the stall, and has the changes between these.
	// It is nil for a short stall, and without such readings.
	Account *TimeAccount `json:"account,omitempty"`
}

// TargetCauses returns the causes other than the load generator. d may be nil.
func (d *Diagnosis) TargetCauses() []LatencyCause {
	if d == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(d.Causes), func(c LatencyCause) bool { return c.Kind == CauseLoadGenerator })
}

// MainCause returns the cause in the target that most slow requests fell into, or nil if
// no such cause has half of them. d may be nil.
func (d *Diagnosis) MainCause() *LatencyCause {
	for _, c := range d.TargetCauses() {
		if c.Share >= 0.5 {
			return &c
		}
	}
	return nil
}
