package report

import (
	"fmt"

	"slotbench/internal/human"
	"slotbench/results"
	"slotbench/results/report/chart"
)

// replicationLine returns a sentence on how far the replicas were behind their
// primaries, or "" if there are none.
func replicationLine(rec *results.Record) string {
	r := rec.Replication
	if r == nil || len(r.Points) == 0 {
		return ""
	}
	text := fmt.Sprintf("Replication: %s, %s behind in the median and %s at most", human.Counted(r.Replicas, "replica"),
		human.Bytes(r.BehindP50), human.Bytes(r.BehindMax))
	if r.FullSyncs > 0 {
		text += "; full syncs: " + human.Count(r.FullSyncs)
	}
	return text
}

// replicationFigure shows how far the replicas were behind over time.
func replicationFigure(rec *results.Record) *figure {
	r := rec.Replication
	if r == nil || len(r.Points) < 2 {
		return nil
	}
	line := chart.Line{Name: "behind"}
	t := human.NewTable("at", "replicas", "behind", "full syncs").Numbers(0)
	for _, p := range r.Points {
		line.X, line.Y = append(line.X, p.AtSeconds), append(line.Y, float64(p.BehindBytes))
		t.Add(human.Seconds(p.AtSeconds), human.Count(p.Replicas), human.Bytes(p.BehindBytes), human.Count(p.FullSyncs))
	}
	return overTime(rec, chart.Lines{ID: "replication", Title: "Replication lag over time", Description: replicationLine(rec) + ".",
		X:     chart.Axis{Label: "seconds of the measurement", Origin: true, Top: r.Points[len(r.Points)-1].AtSeconds, Format: tickSeconds},
		Y:     chart.Axis{Label: "bytes behind the primary", Zero: true, Format: human.Bytes[float64]},
		Lines: []chart.Line{line}}, human.Bytes, t)
}
