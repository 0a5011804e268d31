package assess

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// The limits for a median latency that changes during the run.
const (
	swingLimit = 100.0 // largest ratio between the medians of two intervals
	swingFloor = 1000  // µs; smaller differences do not matter
)

// judgeSwing reports a median response time that swung widely during a steady
// load. The trend tests do not find such a change if it is temporary. Stalls
// that keep coming are the steady state of a target, so they only get a note.
func judgeSwing(rec *results.Record) []finding {
	if FellBehind(rec) && len(rec.Events) == 0 {
		return nil // the queue grew, which another rule reports
	}
	var reasons []finding
	for _, s := range steadyStretches(rec) {
		low, high := math.Inf(1), results.Interval{}
		var inner []results.Interval
		for i, interval := range rec.Intervals {
			edge := i == 0 || i == len(rec.Intervals)-1
			if edge || interval.P50US <= 0 || interval.AtSeconds < s.start || interval.AtSeconds+interval.Seconds > s.end {
				continue
			}
			inner = append(inner, interval)
			low = min(low, interval.P50US)
			if interval.P50US > high.P50US {
				high = interval
			}
		}
		if high.P50US <= swingLimit*low || high.P50US-low <= swingFloor {
			continue
		}
		found := reason("latency_swing", results.Unsteady, "the p50 latency swung between %s and %s, peaking at %.3g s", human.Micros(low), human.Micros(high.P50US), high.AtSeconds)
		if nearEvent(high, rec.Events) {
			found.status, found.Text = results.Valid, found.Text+", in an event"
		} else if stalls := findStalls(inner, low); regular(stalls, inner) {
			found.status = results.Valid
			found.Text += fmt.Sprintf(": %d stalls are spread over the load, and the results include them", len(stalls))
		}
		if !slices.ContainsFunc(rec.Events, func(e results.Event) bool { // if there was an outage, another rule has already reported it
			return e.Outage != nil && nearEvent(high, []results.Event{e})
		}) {
			reasons = append(reasons, found)
		}
	}
	return reasons
}

const (
	stallRatio = 10.0 // an interval belongs to a stall if its median is this many times the lowest
	// stallParts is the number of equal parts of a load that must each have a stall.
	// One stall must also cause less than one such part of all waiting.
	stallParts = 3
)

// stall is a series of intervals with a high median response time.
type stall struct {
	atSeconds float64
	waitedUS  float64 // about the sum of its response times
}

// findStalls returns the stalls in a series of intervals whose lowest median is
// lowUS.
func findStalls(intervals []results.Interval, lowUS float64) (stalls []stall) {
	stalled := false
	for _, interval := range intervals {
		high := interval.P50US > stallRatio*lowUS
		if high && !stalled {
			stalls = append(stalls, stall{atSeconds: interval.AtSeconds})
		}
		if high {
			stalls[len(stalls)-1].waitedUS += interval.P50US * float64(interval.Requests)
		}
		stalled = high
	}
	return stalls
}

// regular reports whether stalls come throughout the intervals, and none of them
// decides the results. Another run would then give about the same ones.
func regular(stalls []stall, intervals []results.Interval) bool {
	last := intervals[len(intervals)-1]
	from, until := intervals[0].AtSeconds, last.AtSeconds+last.Seconds
	waited := lists.SumOf(stalls, func(s stall) float64 { return s.waitedUS })
	var met [stallParts]bool
	for _, s := range stalls {
		if stallParts*s.waitedUS >= waited {
			return false
		}
		met[min(stallParts-1, int(stallParts*(s.atSeconds-from)/(until-from)))] = true
	}
	return !slices.Contains(met[:], false)
}
