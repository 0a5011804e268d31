package keyset

import (
	"cmp"
	"math"
	"slices"
	"time"

	"slotbench/internal/base/lists"
)

// Period is when an input was taken, in Unix microseconds: the moment of a dump or
// of the reading of a server, or the first and the last line of a MONITOR log. It
// is zero if the input does not tell. The time of a file is never used, since
// copying changes it.
type Period struct {
	FromMicros int64 `json:"from_us"`
	ToMicros   int64 `json:"to_us"`
}

func moment(micros int64) Period { return Period{max(micros, 0), max(micros, 0)} }

// Known reports whether the input tells its time.
func (p Period) Known() bool { return p.FromMicros > 0 && p.ToMicros >= p.FromMicros }

// Join returns the shortest period that contains both. It ignores an unknown one.
func (p Period) Join(o Period) Period {
	switch {
	case !o.Known():
		return p
	case !p.Known():
		return o
	}
	return Period{min(p.FromMicros, o.FromMicros), max(p.ToMicros, o.ToMicros)}
}

// Seconds returns the length of the period.
func (p Period) Seconds() float64 { return float64(p.micros()) / 1e6 }

// Middle returns the moment halfway through the period.
func (p Period) Middle() time.Time {
	return time.UnixMicro(p.FromMicros + (p.ToMicros-p.FromMicros)/2).UTC()
}

func (p Period) micros() int64 { return p.ToMicros - p.FromMicros }

func (p Period) contains(micros int64) bool { return p.FromMicros <= micros && micros <= p.ToMicros }

// within returns the part of p that is in o. It has a negative length if there is none.
func (p Period) within(o Period) Period {
	return Period{max(p.FromMicros, o.FromMicros), min(p.ToMicros, o.ToMicros)}
}

// meets reports whether two periods have a moment in common.
func (p Period) meets(o Period) bool { return p.within(o).micros() >= 0 }

// intersect returns the times that are in both lists. The result is not nil.
func intersect(a, b []Period) []Period {
	both := []Period{}
	for _, p := range a {
		for _, o := range b {
			if p.meets(o) {
				both = append(both, p.within(o))
			}
		}
	}
	return both
}

func secondsOf(periods []Period) float64 { return lists.SumOf(periods, Period.Seconds) }

// LoggedTime returns the time that the MONITOR logs cover, and how many cover a moment of it.
func (s *Summary) LoggedTime() (seconds float64, logs int) {
	var periods []Period
	for _, in := range s.Inputs {
		if in.Format == Monitor && in.Period.Known() {
			periods = append(periods, in.Period)
		}
	}
	slices.SortFunc(periods, func(a, b Period) int { return cmp.Compare(a.FromMicros, b.FromMicros) })
	end := int64(0)
	for _, p := range periods {
		seconds += max(0, p.within(Period{end, math.MaxInt64}).Seconds())
		end = max(end, p.ToMicros)
	}
	if seconds == 0 {
		return 0, len(periods)
	}
	return seconds, int(math.Round(secondsOf(periods) / seconds))
}
