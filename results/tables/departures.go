package tables

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// Replayed holds the recorded commands that a system did not get as they were.
type Replayed struct {
	System     string // "" if it is the only one
	Departures []results.Departure
}

// Departures returns a table of the commands that were split or dropped, for each system that has
// any. A brief one omits the commands that are only about a connection or the server.
func Departures(brief bool, systems ...Replayed) (sections []human.Section) {
	if len(systems) > 1 && !slices.ContainsFunc(systems, func(s Replayed) bool { return !slices.Equal(s.Departures, systems[0].Departures) }) {
		systems = []Replayed{{"any system", systems[0].Departures}}
	}
	for _, s := range systems {
		t := human.NewTable("command", "requests", "treatment", "reason").Texts(2, 3)
		for _, d := range s.Departures {
			treatment := d.Treatment
			if d.Pieces > 0 {
				treatment += fmt.Sprintf(" into %.3g", float64(d.Pieces)/float64(d.Requests))
			}
			if !brief || d.Treatment != results.LeftOut {
				t.Add(d.Command, human.Count(d.Requests), treatment, strings.TrimPrefix(d.Reason, "with "))
			}
		}
		title := "Not sent as recorded"
		if s.System != "" {
			title += " to " + s.System
		}
		if len(t.Rows) > 0 {
			sections = append(sections, human.Section{Title: title, Table: t})
		}
	}
	return sections
}
