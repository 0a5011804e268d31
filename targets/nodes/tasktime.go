package nodes

import (
	"strconv"
	"time"

	"slotbench/targets"
)

// taskTime is how long an atomic migration took by the timestamps of one server. Unlike
// our own clock, they include neither the way to that server nor a stall on it.
type taskTime struct {
	took time.Duration // off by less than one unit
	unit time.Duration // of the timestamps; 0 if the server has none
}

// taskTimeOf returns the time between two timestamps, which count whole units since 1970.
func taskTimeOf(created, ended string, unit time.Duration) taskTime {
	from, errFrom := strconv.ParseInt(created, 10, 64)
	to, errTo := strconv.ParseInt(ended, 10, 64)
	if errFrom != nil || errTo != nil {
		return taskTime{}
	}
	if from <= 0 || to < from { // not set, or the server's clock was turned back
		return taskTime{}
	}
	return taskTime{took: time.Duration(to-from) * unit, unit: unit}
}

// limits returns the shortest and the longest time that the migration may have taken.
func (t taskTime) limits() (least, most time.Duration) {
	if t.unit < rangePoll { // our polls can add nothing to such exact timestamps
		exact := max(t.took, t.unit)
		return exact, exact
	}
	return max(0, t.took-t.unit), t.took + t.unit
}

// timing divides the time that we have waited for a batch into the migration itself and our
// checking. onNetwork is the part of that wait which round trips took at least.
func (p Progress) timing(started time.Time, waited, onNetwork time.Duration) targets.Moved {
	least, most := time.Duration(0), waited
	if p.logged.unit > 0 {
		least, most = p.logged.limits()
	}
	moving := min(max(waited-p.Late, least), most, waited)
	checking := waited - moving
	roundTrips := min(onNetwork-checking, moving-least) // what the server vouches for has none
	return targets.Moved{Started: started, Took: waited, Checking: checking, RoundTrips: max(0, roundTrips)}
}
