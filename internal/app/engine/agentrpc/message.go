package agentrpc

import (
	"bytes"
	"encoding/gob"
	"time"
)

// The NATS subjects. The id of an agent or of a session is appended to those
// that end in a dot.
const (
	subjectCall    = "slotbench.call"   // a coordinator looks for free agents
	subjectAgent   = "slotbench.agent." // + agent's id: requests to an agent
	subjectPing    = "slotbench.ping."  // + agent's id: reads an agent's clocks
	subjectBeat    = "slotbench.beat."  // + session's id: the coordinator's heartbeat
	subjectStatus  = "slotbench.news."  // + session's id: state and progress of the agents
	subjectChanges = "slotbench.owed."  // + session's id: the run's changes to the target
)

// The kinds of messages to an agent.
const (
	kindClaim   = "claim"   // join a session
	kindOffer   = "offer"   // look for a file, and answer if it is missing
	kindAppend  = "append"  // continue the copy of that file
	kindPrepare = "prepare" // prepare a run
	kindBegin   = "begin"   // prepare a phase
	kindStart   = "start"   // start the phase at a given time
	kindStop    = "stop"    // end the phase early
	kindUpdate  = "tell"    // pass a message from the engine to the phase
	kindReport  = "report"  // return everything that was recorded in a phase
	kindAsk     = "ask"     // answer a question from the engine
	kindFinish  = "finish"  // end the run
	kindRelease = "release" // end the session
	kindPart    = "part"    // one part of a body that is too long for a message
	kindMore    = "more"    // return the next part of a long answer
)

// Pace holds the intervals between periodic messages, and the timeouts after
// which an agent and the coordinator give up on each other.
// The agent must stop first, so Orphan is shorter than Lost.
type Pace struct {
	Beat    time.Duration // interval between the coordinator's heartbeats
	Status  time.Duration // interval between an agent's status messages
	Orphan  time.Duration // an agent stops if it receives nothing from the coordinator for this long
	Lost    time.Duration // an agent counts as lost if it is silent for this long
	Cleanup time.Duration // how long a stopped agent waits before it undoes the run's changes; a coordinator that only lost its connection has undone them by then
}

// DefaultPace returns the pace that all runs use.
func DefaultPace() Pace {
	return Pace{
		Beat: 500 * time.Millisecond, Status: 250 * time.Millisecond,
		Orphan: 3 * time.Second, Lost: 5 * time.Second, Cleanup: 10 * time.Second,
	}
}

// answerWithin is how long to wait for an answer before repeating a request.
const answerWithin = time.Second

// message is used for all messages: requests, answers and progress.
type message struct {
	Kind      string
	Version   string // version of the program
	Session   string
	Call      uint64 // sequence number of the request; a retry has the same number, so the work is done only once
	Index     int    // index of the agent in the session
	Agents    int
	Phase     int
	Ended     bool  // the phase has ended
	Left      bool  // the agent has left the session
	At        int64 // time on the agent's clock
	Wall      int64 // the same time on its wall clock
	Offset    int   // position of Body in the whole body
	Total     int   // length of the whole body
	Fault     string
	AgentInfo AgentInfo
	Tally     []byte
	Body      []byte
}

// AgentInfo describes an agent.
type AgentInfo struct {
	ID      string
	Name    string // name of the machine, or the name that the user gave
	Version string
	CPUs    int
	Network string // identifies the loopback interface; two agents with the same value can reach each other through it
	Busy    bool   // the agent already works for a session
}

func pack(m any) []byte {
	var text bytes.Buffer
	if err := gob.NewEncoder(&text).Encode(m); err != nil {
		panic("fleet: cannot encode a message: " + err.Error())
	}
	return text.Bytes()
}

func unpack[T any](text []byte) (value T, err error) {
	err = gob.NewDecoder(bytes.NewReader(text)).Decode(&value)
	return value, err
}
