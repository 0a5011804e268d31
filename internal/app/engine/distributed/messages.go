package distributed

import (
	"bytes"
	"encoding/gob"

	"slotbench/internal/app/engine/outage"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/load/request"
	"slotbench/internal/load/throughput"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/workloads/replay"
)

// Protocol is the version of all that a coordinator and its agents send each other. Builds
// from source may have no version of their own, so raise it with any change to these messages,
// to the states within them, to those of package agentrpc, or to agents.Order.
const Protocol = 13

// order tells the agents what to do in a phase.
type order struct {
	Recipe                       streamspec.Spec // the field's name is part of the wire format
	Connections, Pipeline, Slots int
	Threads                      int // of each agent
	Requests, Nanos, DrainNanos  int64
	Endable                      bool  // the load may end early, on a message from this process
	Shift                        int64 // start of the phase on the recorder's clock; agents add it to all timestamps
	WarmupNanos                  int64 // see sinks.After
	Churn                        request.Churn
	Capped, Recorded             bool
	Connect                      bool // open the connections before the start

	Counts   bool                     // count requests and errors
	Recorder *results.RecorderOptions // the options of the recorder in this process; nil: there is none
	Edges    []int64                  // times at which the recorder's windows have opened and closed so far
	Census   bool
	Witness  bool
	Moving   [][]slot.Slot // for the witness: the slots that events move
	Digest   bool
	// Ledger lists the slots in which agents record the last write to each
	// key. The integrity check reads these records; nil means no slots.
	Ledger       []slot.Range
	LedgerBase   int64
	LedgerCounts bool // see consistency.Ledger.CountsIncrements
	// LedgerSlack is the largest difference between the agents' clocks, in
	// nanoseconds.
	LedgerSlack int64
	Notes       bool // record the messages that are sent to the workload's receivers
	// CountsIterations is as in request.Load.
	CountsIterations bool
	// FillMisses makes clients write each key that a read did not find.
	// With Preloaded, they write only keys that the preload also writes.
	FillMisses, Preloaded bool
	// Preloaders is the number of streams in the preload. If it is not 0,
	// agents report how far they have sent each stream.
	Preloaders int
}

// report holds everything that an agent recorded in a phase.
type report struct {
	Ended, Errors     int64
	Kinds             map[string]int64
	Flow              throughput.State
	Recorder, Census  []byte
	LastNews          []byte // of the recorder, with its last interval
	Witness           []byte
	Digest            sinks.DigestSum
	LedgerLast        int64
	Preloads, Streams []uint64
	Nodes             []string
	Quotes            map[string]string
	Summary           *results.AgentLoad
	Trace             *replay.Reading
	Removal           *removal.Report
	Intervals         intervalLines
}

// agentProgress holds what an agent has done so far in a phase.
type agentProgress struct {
	Ended, Errors int64
	Recorder      []byte
	Health        []outage.Health // of each part of the witness
	Failures      []failure
	Removal       removal.Progress
	Intervals     intervalLines
}

// phaseUpdate is a message to the agents during a phase.
type phaseUpdate struct {
	// Times at which windows open and close; the recorder also keeps separate results for each
	// window, for example during an event.
	Edges    []int64
	EndNanos int64 // see request.Load.End; 0: it has not been set
	// Received holds, by agent, how many bytes of its intervalLines have arrived.
	Received map[int]int
}

// failure holds the timestamps of the first failed request after a period
// without failures.
type failure struct{ Due, Done int64 }

// encode encodes a value for another process that runs the same version.
func encode(value any) []byte {
	var text bytes.Buffer
	if err := gob.NewEncoder(&text).Encode(value); err != nil {
		panic("agents: cannot encode value: " + err.Error())
	}
	return text.Bytes()
}

func decode(text []byte, value any) error {
	return gob.NewDecoder(bytes.NewReader(text)).Decode(value)
}
