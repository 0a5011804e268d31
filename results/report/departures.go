package report

import (
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// departuresSection names the commands that a run did not send as they were recorded.
func departuresSection(rec *results.Record, brief bool) human.Section {
	if sections := tables.Departures(brief, tables.Replayed{Departures: rec.Departures()}); sections != nil {
		return sections[0]
	}
	return human.Section{}
}

// departuresOfSides is departuresSection for a comparison. All runs of a side send the same.
func departuresOfSides(c *compare.Comparison, brief bool) []human.Section {
	var systems []tables.Replayed
	for _, s := range c.Sides {
		if runs := s.Records(); len(runs) > 0 {
			systems = append(systems, tables.Replayed{System: s.Name, Departures: runs[0].Departures()})
		}
	}
	return tables.Departures(brief, systems...)
}
