package distributed

import (
	"bytes"
	"errors"
	"math"
	"sync"
	"time"

	"slotbench/results"
)

const (
	// flushEvery is half of the time for which the coordinator holds an interval back, so
	// that the parts of all agents make one line.
	flushEvery = 500 * time.Millisecond
	// maxProgressBytes limits the lines in a message of progress. NATS accepts 1 MB by default.
	maxProgressBytes = 256 << 10
	// confirmBytes of lines are worth an update, which waits for every agent.
	confirmBytes = maxProgressBytes / 2
)

// intervalLines is a part of an agent's results.IntervalLog.
type intervalLines struct {
	Offset int // of Text in the log
	Text   []byte
	Fault  string // why the log has ended early, or ""
}

// inbox receives the intervals of one agent.
type inbox struct {
	received int // bytes
	past     *results.Streamed
	log      *results.IntervalLog // nil: the run writes none
}

// add adds the lines that were not received before.
func (in *inbox) add(l intervalLines) error {
	var fresh []byte
	if known := in.received - l.Offset; known >= 0 && known < len(l.Text) {
		fresh = l.Text[known:]
		in.received += len(fresh)
	}
	if in.log != nil {
		var fault error
		if l.Fault != "" {
			fault = errors.New("on an agent: " + l.Fault)
		}
		in.log.Add(fresh, fault)
	}
	return in.past.Add(fresh)
}

// outbox keeps an agent's intervals until the coordinator confirms them, since messages of
// progress may be lost. A nil one has none.
type outbox struct {
	mu        sync.Mutex
	log       *results.IntervalLog
	flushed   time.Time
	confirmed int // bytes before text
	text      bytes.Buffer
	err       error
}

func newOutbox(recorder *results.Recorder) *outbox {
	o := new(outbox)
	o.log = recorder.StreamIntervals(&o.text)
	return o
}

// next returns the oldest lines that are not confirmed.
func (o *outbox) next(now time.Time) intervalLines {
	if o == nil {
		return intervalLines{}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if now.Sub(o.flushed) >= flushEvery {
		o.flushed = now
		o.err = o.log.Flush()
	}
	return o.lines(min(o.text.Len(), maxProgressBytes))
}

// rest returns all lines that are not confirmed. Call it after the recorder's State.
func (o *outbox) rest() intervalLines {
	if o == nil {
		return intervalLines{}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.err = o.log.Finish(math.MaxInt64) // the coordinator shortens the last interval
	return o.lines(o.text.Len())
}

func (o *outbox) lines(maxBytes int) intervalLines {
	text := o.text.Bytes()[:maxBytes]
	l := intervalLines{Offset: o.confirmed, Text: bytes.Clone(text[:bytes.LastIndexByte(text, '\n')+1])}
	if o.err != nil {
		l.Fault = o.err.Error()
	}
	return l
}

// confirm drops the bytes that the coordinator has received.
func (o *outbox) confirm(received int) {
	if o != nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.confirmed += len(o.text.Next(max(0, received-o.confirmed)))
	}
}
