package rebalance

import (
	"fmt"
	"math"
	"time"

	"slotbench/internal/base/lists"
)

// Schedule says when slots move.
type Schedule struct {
	Spans []WorkSpan
	// Overrun is the number of slots that take longer to move than any window
	// lasts. Such a move starts when a window opens, and continues after it has
	// closed.
	Overrun int
}

// WorkSpan describes the slots that move within one span.
type WorkSpan struct {
	Begin, End time.Time // when the moves start and finish; the window may begin earlier and end later
	First      int       // the index of the first slot move in the plan
	Slots      int
	Cost       float64
}

// maxSpans is the maximum number of spans in a schedule, enough for one every
// night for two years.
const maxSpans = 1000

// NewSchedule distributes slot moves over the windows after start, in the order
// of the moves. perSecond is the speed in cost units per second. A slot cannot
// be divided: if it does not fit into the rest of a window, it moves in the
// next one. Without windows, slots may move at any time.
func NewSchedule(costs []float64, perSecond float64, windows []Window, start time.Time) (*Schedule, error) {
	if !(perSecond > 0) || math.IsInf(perSecond, 1) {
		return nil, fmt.Errorf("rate %v a second: want a number above 0", perSecond)
	}
	s := &Schedule{}
	longest := time.Duration(0)
	for _, w := range windows {
		longest = max(longest, w.length())
	}
	open, err := nextSpan(windows, start)
	if err != nil {
		return nil, err
	}
	work := WorkSpan{Begin: open.Begin, End: open.Begin}
	for i := 0; i < len(costs); {
		seconds := costs[i] / perSecond
		if seconds > maxSlotSeconds {
			return nil, fmt.Errorf("a slot takes %.0f days at this rate", seconds/86400)
		}
		took := time.Duration(seconds * float64(time.Second))
		end := work.End.Add(took)
		overruns := len(windows) > 0 && end.After(open.End)
		if !overruns || took > longest && work.Slots == 0 {
			if overruns {
				s.Overrun++
			}
			work.End, work.Slots, work.Cost = end, work.Slots+1, work.Cost+costs[i]
			i++
			continue
		}
		if work.Slots > 0 {
			s.Spans = append(s.Spans, work)
		}
		if len(s.Spans) == maxSpans {
			return nil, fmt.Errorf("the plan takes more than %d windows: use more or longer windows, or a higher rate", maxSpans)
		}
		if open, err = nextSpan(windows, lists.Latest(open.End, work.End)); err != nil {
			return nil, err
		}
		work = WorkSpan{Begin: open.Begin, End: open.Begin, First: i}
	}
	if work.Slots > 0 {
		s.Spans = append(s.Spans, work)
	}
	return s, nil
}

// maxSlotSeconds is how long moving one slot may take: 100 days.
const maxSlotSeconds = 100 * 86400

// nextSpan returns the first span of any window that is open at t or later.
// Without windows, it returns a span that begins at t.
func nextSpan(windows []Window, t time.Time) (Span, error) {
	if len(windows) == 0 {
		return Span{t, t}, nil
	}
	var next Span
	for _, w := range windows {
		span, ok := w.Next(t)
		if ok && (next.End.IsZero() || span.Begin.Before(next.Begin) || span.Begin.Equal(next.Begin) && span.End.After(next.End)) {
			next = span
		}
	}
	if next.End.IsZero() {
		return next, fmt.Errorf("no window opens within %d days of %s", maxIdleDays, t.Format(time.RFC3339))
	}
	return next, nil
}
