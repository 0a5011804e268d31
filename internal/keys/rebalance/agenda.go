package rebalance

import (
	"errors"
	"regexp"
	"strconv"
	"time"

	"slotbench/internal/base/lists"
)

// Agenda says when a cluster is checked and balanced.
type Agenda struct {
	Every   time.Duration // the interval between checks; 0: check only once
	Windows []Window      // when slots may move; empty: always
}

// leastWork is how much of a window must remain for it to be worth using. If
// less remains, Next picks the following window.
const leastWork = time.Minute

// Next returns the next span in which slots may move. The cluster must be
// checked at the span's Begin. The span's End is zero if there are no windows.
// The argument last is when the cluster was last checked, or zero if it never
// was.
func (a Agenda) Next(now, last time.Time) (Span, error) {
	if !last.IsZero() {
		now = lists.Latest(now, last.Add(a.Every))
	}
	if len(a.Windows) == 0 {
		return Span{Begin: now}, nil
	}
	span, err := nextSpan(a.Windows, now)
	if err == nil && span.End.Sub(span.Begin) < leastWork {
		if after, err := nextSpan(a.Windows, span.End); err == nil {
			return after, nil
		}
	}
	return span, err
}

// Condition is an imbalance threshold. Slots move only if it is exceeded.
type Condition struct {
	Above float64 // the largest permitted ratio of a node's load to its target
	text  string
}

// String returns the condition as the user wrote it.
func (c Condition) String() string { return c.text }

var conditionForm = regexp.MustCompile(`^\s*max\s*/\s*mean\s*>\s*([0-9]+(?:\.[0-9]+)?)\s*$`)

// ParseCondition parses a condition such as "max/mean > 1.15".
func ParseCondition(text string) (Condition, error) {
	found := conditionForm.FindStringSubmatch(text)
	if found == nil {
		return Condition{}, errors.New("want 'max/mean > NUMBER', such as 'max/mean > 1.15'")
	}
	above, err := strconv.ParseFloat(found[1], 64)
	if err != nil || above < 1 {
		return Condition{}, errors.New("max/mean is never below 1: want a number of at least 1, such as 'max/mean > 1.15'")
	}
	return Condition{above, text}, nil
}

// Holds reports whether slots must move.
func (c Condition) Holds(imbalance float64) bool { return imbalance > c.Above }
