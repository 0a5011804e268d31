package replay

import (
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/load/request"
)

// EachWritten reads the trace's files, and calls visit with each key that a replay
// would change, until visit returns false. A key may come more than once, and is
// valid only during the call. EachWritten fails for a trace that can be read only
// once.
func (t *Trace) EachWritten(ctx context.Context, visit func(key []byte) bool) error {
	for _, name := range t.options.Files {
		if !Rereadable(name) {
			return fmt.Errorf("the trace %s cannot be read twice", name)
		}
	}
	return t.Removal().each(ctx, false, func(r *request.Request, _ request.Sender) bool { return visit(r.Key()) })
}

// maxPaceMarks is the most times that a Pace holds.
const maxPaceMarks = 1 << 16

// Pace says when the requests of MONITOR logs are due at the recorded speed. It counts only
// those that have a latency.
type Pace struct {
	requests, nanos int64
	marks           []int64 // the due time of every stepth request
	step            int64
}

// Pace reads the files, which must have a Survey.
func (t *Trace) Pace(ctx context.Context, cluster bool) (*Pace, error) {
	o := t.options
	o.Speed = 1
	p := &Pace{nanos: o.Survey.LastNanos - o.Survey.FirstNanos, step: 1 + o.Survey.Lines*int64(o.Amplify)/maxPaceMarks}
	var last uint64
	err := New(o).each(ctx, cluster, func(r *request.Request, sender request.Sender) bool {
		if sender.Use == request.Prompt && r.Seq != last {
			last = r.Seq
			if p.requests%p.step == 0 {
				p.marks = append(p.marks, r.Due)
			}
			p.requests++
		}
		return true
	})
	if err == nil && (p.requests == 0 || p.nanos == 0) {
		err = errors.New("the log is too short to have a rate")
	}
	return p, err
}

// PerSec returns the mean rate.
func (p *Pace) PerSec() float64 { return float64(p.requests) * 1e9 / float64(p.nanos) }

// Speed returns the speed at which an endless replay has a mean rate over a length of time. That
// is no fixed multiple of the rate, since the logs may be busier in one part than in another.
func (p *Pace) Speed(perSec float64, length time.Duration) float64 {
	n := int64(perSec * length.Seconds())
	recorded := float64(n/p.requests)*float64(p.nanos) + float64(p.marks[n%p.requests/p.step])
	if recorded == 0 { // less than the first pipeline
		return perSec / p.PerSec()
	}
	return recorded / float64(length)
}

// each starts the trace, and calls visit with each request until it returns false.
func (t *Trace) each(ctx context.Context, cluster bool, visit func(*request.Request, request.Sender) bool) error {
	defer t.Stop()
	if err := t.Start(ctx, 1, cluster); err != nil {
		return err
	}
	var r request.Request
	for s := t.streams[0]; s.Next(&r); {
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case len(r.Frame) == 0:
			time.Sleep(time.Duration(pollNanos))
		default:
			r.Due = s.batch.records[s.at-1].due
			if !visit(&r, s.sender) {
				return nil
			}
		}
	}
	_, err := t.Counts()
	return err
}
