package report

import (
	"slotbench/internal/text/human"
	"slotbench/results"
)

// unknownHitsRow returns the row for a run that read keys and has no hit ratio
// of its own, or nil for other runs.
func unknownHitsRow(rec *results.Record) []string {
	if text := rec.Counters.Dispute(results.FigureHits); text != "" {
		return []string{"hit ratio", human.None, "none to quote: " + text}
	}
	if rec.Totals.HitRatio != nil || rec.Totals.Undecided == 0 {
		return nil
	}
	text := "the replies do not show whether the keys exist"
	if ratio := rec.Counters.HitRatio(); ratio != nil {
		text += "; the servers counted " + human.Percent(*ratio) + " hits, for all their clients"
	}
	return []string{"hit ratio", human.None, text}
}
