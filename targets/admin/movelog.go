// The log of a balancer lists the slots that it moves. Each line is a JSON
// object. The log records which slots were about to move, the reason, and the
// outcome. If a balancer is killed, the next one reads from the log which slots
// may be half moved. The caller opens the log's file.
//
//	{"event":"begin","schema":2,"time":"…","run":"5f0c…","by":"host, process 12","why":"…"}
//	{"event":"move","time":"…","step":1,"slots":"256,368","from":"4f64…","to":"a2c1…","bytes":2930000}
//	{"event":"moved","time":"…","step":1,"slots":"256","keys":13,"bytes":1390000,"seconds":0.04}
//	{"event":"done","time":"…","step":1,"seconds":0.09}
//	{"event":"end","time":"…"}

package admin

import (
	"io"
	"slices"

	"slotbench/internal/redis/slot"
)

// MoveLogSchema is the version of the format. Since version 2, several steps may be under
// way at once, and each may have several slots open.
const MoveLogSchema = 2

// MoveEvent is the event that a line records.
type MoveEvent string

// The events.
const (
	EventBegin  MoveEvent = "begin"  // a balancer starts
	EventMove   MoveEvent = "move"   // a step begins: these slots are about to move
	EventMoved  MoveEvent = "moved"  // a slot of the step has moved to its new owner
	EventDone   MoveEvent = "done"   // the step has ended, and no slot is half moved; Error holds a failure
	EventClosed MoveEvent = "closed" // the unfinished moves of an earlier run were completed or undone
	EventPaused MoveEvent = "paused" // the moves were paused
	EventEnd    MoveEvent = "end"    // the balancer has stopped, and no slot is half moved
)

// MoveLine is a line of the log. The comment of each field names the events
// that use it.
type MoveLine struct {
	Event  MoveEvent `json:"event"`
	Schema int       `json:"schema,omitempty"` // Begin
	Time   string    `json:"time"`             // RFC 3339, UTC
	Run    string    `json:"run,omitempty"`    // Begin: identifies this run
	By     string    `json:"by,omitempty"`     // Begin: host and process
	Why    string    `json:"why,omitempty"`    // Begin, Paused
	// Servers lists the servers of the cluster at Begin.
	Servers []ServerBefore `json:"servers,omitempty"`
	Step    int            `json:"step,omitempty"`  // Move, Moved, Done: counts from 1 in each run
	Slots   SlotRanges     `json:"slots,omitempty"` // Move, Moved, Closed
	From    string         `json:"from,omitempty"`  // Move: id of the old owner
	To      string         `json:"to,omitempty"`    // Move: id of the new owner
	How     string         `json:"how,omitempty"`   // Move: atomic, key-by-key or pushed
	Keys    int64          `json:"keys,omitempty"`  // Moved
	Bytes   int64          `json:"bytes,omitempty"` // Move, Moved: size of the slots, if it is known
	Seconds float64        `json:"seconds,omitempty"`
	// MayEvict is set for Move if the new owner is a new node of a full cache.
	MayEvict bool `json:"may_evict,omitempty"`
	// Joining holds, for Move, the ids of all nodes to which the plan gives their first slots.
	Joining []string `json:"joining,omitempty"`
	// Latency is the latency of probes during a step; it is set for Done.
	Latency *MoveLatency `json:"latency,omitempty"`
	Error   string       `json:"error,omitempty"` // Done, End
}

// MoveLatency is the latency of small requests to the cluster, in milliseconds.
type MoveLatency struct {
	Probes       int     `json:"probes"`
	P50Millis    float64 `json:"p50_ms"`
	P99Millis    float64 `json:"p99_ms"`
	BeforeMillis float64 `json:"p99_before_ms,omitempty"` // p99 before the first move; 0: not measured
}

// Append appends the line to dst, with a newline at its end.
func (l *MoveLine) Append(dst []byte) []byte { return append(append(dst, Marshal(l)...), '\n') }

// Begins implements LogLine.
func (l MoveLine) Begins() (bool, int) { return l.Event == EventBegin && l.Run != "", l.Schema }

// LeftOpen describes what the last run in a log left unfinished.
type LeftOpen struct {
	Run     string
	Servers []ServerBefore
	// Steps holds the steps whose end is not in the log.
	Steps []OpenStep
	// Filling holds the ids of the nodes that were allowed to evict keys since a run last
	// reached the end of its plan.
	Filling []string
	// Joining holds the ids of the new nodes of a plan whose end was not reached.
	Joining []string
}

// OpenStep is a step that has begun.
type OpenStep struct {
	*MoveLine
	Left []slot.Slot // those of its slots that may be half moved, in the order of their moves
}

func openStep(line *MoveLine) OpenStep { return OpenStep{line, slices.Collect(slot.In(line.Slots))} }

// add reads the next line of the log.
func (l *LeftOpen) add(line *MoveLine) {
	switch line.Event {
	case EventBegin:
		l.Run = line.Run       // keep Steps: those of an earlier run stay unfinished until EventClosed
		if len(l.Steps) == 0 { // otherwise keep the servers of that run, of which some may have died since
			l.Servers = line.Servers
		}
	case EventMove:
		l.Steps = append(l.Steps, openStep(line))
		l.Joining = line.Joining
		if line.MayEvict && !slices.Contains(l.Filling, line.To) {
			l.Filling = append(l.Filling, line.To)
		}
	case EventMoved, EventClosed:
		for i, step := range l.Steps {
			l.Steps[i].Left = slices.DeleteFunc(step.Left, func(s slot.Slot) bool { return slot.Holds(line.Slots, s) })
		}
		if line.Event == EventClosed {
			l.Steps = slices.DeleteFunc(l.Steps, func(s OpenStep) bool { return len(s.Left) == 0 })
		}
	case EventDone:
		l.Steps = slices.DeleteFunc(l.Steps, func(s OpenStep) bool { return s.Step == line.Step })
	case EventEnd:
		if line.Error == "" {
			l.Filling = nil
			l.Joining = nil
		}
	}
}

// ReadMoveLog returns what the last run left unfinished, and the total length
// of the complete lines. A partial line may follow them if the balancer was
// killed.
func ReadMoveLog(in io.Reader) (left LeftOpen, size int64, err error) {
	size, err = ReadLog(in, MoveLogSchema, func(l *MoveLine) error {
		left.add(l)
		return nil
	})
	return left, size, err
}
