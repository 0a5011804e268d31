package workloads

import (
	"fmt"
	"math"

	"slotbench/internal/load/request"
)

// Arrival is the process that determines when requests are due.
type Arrival string

// The kinds of arrival.
const (
	Closed   Arrival = "closed"   // each client waits for an answer before it sends its next request
	Constant Arrival = "constant" // evenly spaced over all streams
	Poisson  Arrival = "poisson"  // independent users: exponential gaps
)

// ParseArrival reads a kind of arrival.
func ParseArrival(text string) (Arrival, error) {
	switch a := Arrival(text); a {
	case Closed, Constant, Poisson:
		return a, nil
	}
	return "", fmt.Errorf("arrival %q: want %s, %s or %s", text, Closed, Constant, Poisson)
}

// maxDue is the latest due time, 146 years in nanoseconds. A float holds it
// exactly.
const maxDue = 1 << 62

// newSchedule returns the due times of stream i of n, or nil for closed
// arrivals. All streams together make rate requests a second. The n Poisson
// streams add up to one Poisson process. The requests of n constant streams are
// evenly spaced.
func newSchedule(a Arrival, seed uint64, i, n int, rate float64) request.Schedule {
	if i < 0 || i >= n {
		panic(fmt.Sprintf("workloads: stream index %d out of range for %d streams", i, n))
	}
	if a == Closed {
		return nil
	}
	if !(rate > 0) || math.IsInf(rate, 1) {
		panic(fmt.Sprintf("workloads: invalid rate of %v requests a second", rate))
	}
	switch a {
	case Constant:
		return &constantSchedule{next: float64(i), step: float64(n), nanos: 1e9 / rate}
	case Poisson:
		return &poissonSchedule{
			random: newRandom(seed, forArrivals, uint64(i)),
			mean:   1e9 / rate * float64(n),
		}
	}
	panic(fmt.Sprintf("workloads: unknown arrival %q", a))
}

// constantSchedule computes each due time from the number of the request, so no
// rounding errors accumulate: after a day, the error is still below a
// nanosecond.
type constantSchedule struct {
	next  float64 // number of the next request, counted over all streams
	step  float64
	nanos float64 // nanoseconds between two requests, over all streams
}

func (s *constantSchedule) Next() int64 {
	due := s.next * s.nanos
	s.next += s.step
	return int64(min(due, maxDue))
}

// poissonSchedule keeps whole nanoseconds and their fraction separately. After
// hours, a single float could no longer represent the short gaps.
type poissonSchedule struct {
	random   random
	mean     float64 // nanoseconds between this stream's requests
	due      int64
	fraction float64 // of a nanosecond, in [0, 1)
}

func (s *poissonSchedule) Next() int64 {
	gap := s.random.exponential()*s.mean + s.fraction
	if gap >= maxDue || s.due >= maxDue-int64(gap) {
		s.due, s.fraction = maxDue, 0
		return s.due
	}
	whole := int64(gap)
	s.due += whole
	s.fraction = gap - float64(whole)
	return s.due
}

// maxBurst is the largest number of requests that are due together, as for a pipeline.
const maxBurst = 10_000

// burstSchedule gives each group of consecutive requests the due time of one of them.
type burstSchedule struct {
	single     request.Schedule
	size, lead int // lead is the index of that one in its group
	left       int
	due        int64
}

// inBursts groups the requests of stream i of n. The streams have different leads, so that
// their bursts take turns, and the rate is right from the start.
func inBursts(single request.Schedule, size, i, n int) request.Schedule {
	if single == nil || size <= 1 {
		return single
	}
	return &burstSchedule{single: single, size: size, lead: (2*i + 1) * size / (2 * n)}
}

func (s *burstSchedule) Next() int64 {
	if s.left == 0 {
		s.left = s.size
		for i := range s.size {
			if due := s.single.Next(); i == s.lead {
				s.due = due
			}
		}
	}
	s.left--
	return s.due
}
