package report

import (
	"slotbench/internal/text/human"
	"slotbench/results"
)

// whyHitsUnknown says why a run that read keys has no hit ratio of its own. It returns "" for other runs.
func whyHitsUnknown(rec *results.Record) string {
	if text := rec.Counters.Dispute(results.FigureHits); text != "" {
		return text
	}
	if rec.Totals.HitRatio != nil || rec.Totals.Undecided == 0 {
		return ""
	}
	text := "the replies do not show whether the keys exist"
	if ratio := rec.Counters.HitRatio(); ratio != nil {
		text += "; the servers counted " + human.Percent(*ratio) + " hits, for all their clients"
	}
	return text
}
