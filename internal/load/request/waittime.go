package request

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"slotbench/internal/base/typed"
)

// Waits gives the times, in nanoseconds, for which one client of a closed loop sends nothing.
type Waits interface {
	// First returns the wait before the client's first request.
	First() int64
	// After returns the wait after a request of an operation, or after the iteration that it begins.
	After(Op) int64
}

// WaitTime is a uniform distribution of waits. With the zero value, clients do not wait.
type WaitTime struct {
	Min, Max time.Duration
}

// maxWaitTime is the longest wait that a load may have.
const maxWaitTime = 24 * time.Hour

// ParseWaitTime reads a time such as "1s", or a range such as "500ms-2s". An empty text is no wait.
func ParseWaitTime(text string) (WaitTime, error) {
	if text == "" {
		return WaitTime{}, nil
	}
	first, last, isRange := strings.Cut(text, "-")
	if !isRange {
		last = first
	}
	low, lowOK := typed.Duration(strings.TrimSpace(first))
	high, highOK := typed.Duration(strings.TrimSpace(last))
	switch {
	case !lowOK || !highOK:
		return WaitTime{}, errors.New("want a time such as 1s, or a range with a unit at both ends, such as 500ms-2s")
	case low < 0 || high < low || high > maxWaitTime:
		return WaitTime{}, fmt.Errorf("want times from 0 to %.0fh, with the shorter one first", maxWaitTime.Hours())
	}
	return WaitTime{low, high}, nil
}

// IsSet reports whether clients wait at all.
func (w WaitTime) IsSet() bool { return w.Max > 0 }

// Mean returns the mean wait.
func (w WaitTime) Mean() time.Duration { return (w.Min + w.Max) / 2 }
