package assess

import (
	"slices"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// Spared returns the recorded commands, as in "163 BRPOP", that a run has dropped although its
// rival has sent them. Its load was then the lighter one.
func Spared(rec, rival *results.Record) (commands []string) {
	for _, d := range rec.Departures() {
		alike := func(r results.Departure) bool {
			return r.Command == d.Command && r.Treatment == d.Treatment && r.Reason == d.Reason
		}
		if d.Treatment == results.Dropped && !slices.ContainsFunc(rival.Departures(), alike) {
			commands = append(commands, human.Count(d.Requests)+" "+d.Command)
		}
	}
	return commands
}

// Dropped returns how many requests of the application a replay did not send.
func Dropped(departures []results.Departure) (requests int64) {
	for _, d := range departures {
		if d.Treatment == results.Dropped {
			requests += d.Requests
		}
	}
	return requests
}

// unreplayedShare returns the share of the application's requests that a replay has dropped or could not
// read. It is 1 without a replay's counts.
func unreplayedShare(r *results.Replay) float64 {
	if r == nil {
		return 1
	}
	unreadable := max(0, r.BadLines-1) // a capture that was stopped ends in mid-line
	missing := Dropped(r.Departures) + unreadable
	return float64(missing) / float64(max(1, missing+r.Requests))
}

// mayLackSlowest is the effect of a share of the requests that was left out. They may have been the slowest,
// so a percentile is a lower bound if there are more of them than lie above it. The mean counts as the median.
func mayLackSlowest(share float64) effect {
	return func(m *Metric, value float64) Range {
		above := 0.5
		if m.quantile != nil && m.quantile.share > 0 {
			above = 1 - m.quantile.share
		}
		if share > above {
			return atLeast(m, value)
		}
		return exactly(value)
	}
}
