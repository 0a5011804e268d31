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
