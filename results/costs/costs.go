// Package costs holds the stored result of loadgen operate, and its tables. It lies apart from that
// experiment since analyze claims reads it too.
package costs

import (
	"cmp"
	"strings"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/timeline"
	"slotbench/results"
)

// OperatorTask holds the cost of one administrative task, such as adding a node,
// on one system.
type OperatorTask struct {
	Target   string   `json:"target"`
	Control  string   `json:"control"` // how the nodes agree on the slots' owners: gossip, pushed or raft
	Product  string   `json:"product"`
	Task     string   `json:"task"`
	Commands []string `json:"commands"` // commands that an operator has to type
	// Seconds is how long it takes until all nodes agree and serve requests. It
	// leaves out KeptDown.
	Seconds     float64  `json:"seconds"`
	P99BeforeUS *float64 `json:"p99_before_us"` // null: fewer than 1000 samples
	P99DuringUS *float64 `json:"p99_during_us"`
	Requests    int64    `json:"requests"` // during the task
	Errors      int64    `json:"errors"`   // failed requests among them
	// Unavailable is the longest outage of any one slot. It is null if no node
	// was down.
	Unavailable *float64 `json:"unavailable_seconds"`
	Lost        int64    `json:"lost_writes"` // acknowledged writes that were lost
	Verdict     string   `json:"verdict"`
	Error       string   `json:"error,omitempty"`
	Strategy    string   `json:"strategy"`          // how slots moved: atomic or key-by-key; "": none did
	KeptDown    float64  `json:"kept_down_seconds"` // the fixed time for which the run kept nodes down, in total
	TakenOver   bool     `json:"taken_over"`        // a replica took the slots of a dead node
	// P99DuringLowerBound is true if the p99 of a step fell among requests without a reply.
	P99DuringLowerBound bool `json:"p99_during_lower_bound,omitempty"`
	// In an upgrade, Upgraded of the cluster's Servers went from Product to UpgradedTo.
	UpgradedTo string `json:"upgraded_to,omitempty"`
	Upgraded   int    `json:"upgraded_servers,omitempty"`
	Servers    int    `json:"servers,omitempty"`
}

// Fill sets the row's figures from the record of a run that carried out the
// task.
func (r *OperatorTask) Fill(rec *results.Record) {
	r.Product, r.Verdict, r.Error = rec.Target.Product+" "+rec.Target.Version, rec.Verdict.Status, rec.Partial
	if rec.Integrity != nil {
		r.Lost = rec.Integrity.Lost + rec.Integrity.FurtherLost
	}
	for i := range rec.Events {
		e := &rec.Events[i]
		r.Error = cmp.Or(r.Error, eventFailure(e))
		r.addTime(e)
		if i > 0 {
			r.Seconds += recoverySeconds(&rec.Events[i-1], e)
		}
		if e.Version != "" {
			r.UpgradedTo = e.Version
			r.Upgraded++
			r.Servers = rec.NodesAtStart() + rec.Target.Replicas
		}
		r.Unavailable = larger(r.Unavailable, e.Unavailable)
		if e.Before != nil && i == 0 {
			r.P99BeforeUS = e.Before.P99US
		}
		if e.During != nil {
			r.Requests += e.During.Requests
			r.Errors += e.During.Errors
			r.P99DuringUS = larger(r.P99DuringUS, e.During.P99US)
			if p99 := e.During.P99US; p99 != nil && e.During.LowerBounds.Include(*p99) {
				r.P99DuringLowerBound = true
			}
		}
	}
}

// addTime adds the duration of an event, without the time that a killed node
// was left dead: that is the run's choice, and no cost of the system.
func (r *OperatorTask) addTime(e *results.Event) {
	seconds := e.Seconds
	if asked, err := timeline.Parse(e.Text); err == nil && asked.Kind == timeline.Kill {
		down := e.Seconds
		if asked.For > 0 {
			down = min(down, asked.For.Seconds())
		}
		seconds -= down
		r.KeptDown += down
		r.TakenOver = r.TakenOver || e.Successor != ""
	}
	r.Seconds += seconds
}

// recoverySeconds returns how long a step of a sequence had to wait for the cluster after the one
// before it, as for a replica's sync. The calm that the step has asked for is the run's choice.
func recoverySeconds(previous, e *results.Event) float64 {
	asked, err := timeline.Parse(e.Text)
	if err != nil || !asked.Next || e.Outcome == results.EventNotReached {
		return 0
	}
	return max(0, e.AtSeconds-(previous.AtSeconds+previous.Seconds)-asked.Calm.Seconds())
}

// eventFailure returns the reason why an event was not carried out, or "" if it
// was.
func eventFailure(e *results.Event) string {
	if e.Outcome == results.EventDone {
		return ""
	}
	return strings.TrimSuffix(e.Text+": "+e.Outcome+": "+e.Error, ": ")
}

// larger returns the larger of two figures. Either may be nil, which means that
// it is missing.
func larger(a, b *float64) *float64 {
	if a == nil || b != nil && *b > *a {
		return b
	}
	return a
}

// IdleCluster holds the costs of a cluster without load.
type IdleCluster struct {
	Target  string `json:"target"`
	Control string `json:"control"`
	Product string `json:"product"`
	Servers int    `json:"servers"`
	// MessagesPerSec is the rate of messages between the nodes, summed over all
	// nodes. It is null if the nodes do not count their messages.
	MessagesPerSec *float64 `json:"messages_per_sec"`
	CPUShare       *float64 `json:"cpu_share"`    // CPU use of all nodes together, as a share of one core; null: unknown
	MemoryBytes    *float64 `json:"memory_bytes"` // of one node; null: not known
	// BytesPerSec is the size of the messages of one second. It is null if the
	// nodes do not count bytes.
	BytesPerSec *float64 `json:"bytes_per_sec"`
}

// SlotCountCost holds the costs and the throughput of a cluster that divides its
// keys into a given number of slots.
type SlotCountCost struct {
	Target  string `json:"target"`
	Control string `json:"control"`
	Slots   int    `json:"slots"`
	// MemoryBytes is the mean memory use of a primary while it holds the run's
	// keys. It is null if unknown.
	MemoryBytes *float64 `json:"memory_bytes"`
	// MovedSeconds is the time until every node reports the new owner of a
	// slot.
	MovedSeconds float64 `json:"moved_seconds"`
	// Balance is the load of the busiest node divided by the mean, if the
	// slots are distributed as evenly as possible. It is 0 if it cannot be
	// computed.
	Balance   float64 `json:"balance"`
	OpsPerSec float64 `json:"ops_per_sec"` // in a closed loop
	Error     string  `json:"error,omitempty"`
	Strategy  string  `json:"strategy,omitempty"` // how the slot moved
}

// Fill sets the row's figures from the record of a run in which one slot moved.
func (r *SlotCountCost) Fill(rec *results.Record) {
	r.Error, r.OpsPerSec = rec.Partial, rec.Totals.OpsPerSec
	for i := range rec.Events {
		r.MovedSeconds += rec.Events[i].Seconds
		r.Error = cmp.Or(r.Error, eventFailure(&rec.Events[i]))
	}
	sum := 0.0
	for _, n := range rec.Nodes {
		if n.RSSBytes == nil {
			return
		}
		sum += float64(*n.RSSBytes)
	}
	if len(rec.Nodes) > 0 {
		sum /= float64(len(rec.Nodes))
		r.MemoryBytes = &sum
	}
}

// OperatingCosts compares what it costs to run different clusters, and to
// perform an operator's tasks on them.
type OperatingCosts struct {
	Idle  []IdleCluster  `json:"idle"`
	Tasks []OperatorTask `json:"tasks"`
	// SlotCounts compares clusters with different numbers of slots.
	SlotCounts []SlotCountCost `json:"slot_counts,omitempty"`
	// NodeTimeoutSeconds is the cluster-node-timeout of all systems; 0: not known.
	NodeTimeoutSeconds float64 `json:"node_timeout_seconds,omitempty"`
	// Notices holds what the runs of the tasks have noticed.
	Notices notice.List `json:"notices"`

	Started time.Time `json:"started,omitzero"`
	Tool    string    `json:"tool,omitempty"` // slotbench's version
}

func systemText(target, control string) string {
	if strings.HasPrefix(target, "local:") { // these targets always use gossip
		return target
	}
	return target + ", " + control
}
