package report

import (
	"fmt"
	"math"
	"strings"

	"slotbench/internal/human"
	"slotbench/internal/lists"
	"slotbench/results"
	"slotbench/results/report/chart"
)

// missed reports whether some reads found no key. Only then is the hit ratio
// shown.
func missed(rec *results.Record) bool {
	return rec.Totals.HitRatio != nil && *rec.Totals.HitRatio < 1
}

// hitsSentence describes the hit ratio over time, and while slots moved.
func hitsSentence(rec *results.Record) string {
	low, high := math.Inf(1), math.Inf(-1)
	for _, i := range intervals(rec) {
		if i.HitRatio != nil {
			low, high = min(low, *i.HitRatio), max(high, *i.HitRatio)
		}
	}
	text := "of the reads found their key"
	if low < high {
		text += fmt.Sprintf("; %s to %s over time", human.Percent(low), human.Percent(high))
	}
	if len(rec.Migrations) > 0 {
		if hits := hitsAround(migrationEvent(rec, worstMigration(rec.Migrations))); hits != "" {
			text += "; slots moved: " + hits
		}
	}
	return text
}

// migrationEvent returns the event of a migration, nil if there is none.
func migrationEvent(rec *results.Record, m results.Migration) *results.Event {
	return lists.Find(rec.Events, func(e *results.Event) bool { return e.AtSeconds == m.AtSeconds && e.During != nil })
}

// hitsAround returns the hit ratios before, during and after an event, or "" if
// no read missed.
func hitsAround(e *results.Event) string {
	if e == nil {
		return ""
	}
	var parts []string
	lowest := 1.0
	for _, w := range []struct {
		name string
		of   *results.Window
	}{{"before", e.Before}, {"during", e.During}, {"after", e.After}} {
		if w.of != nil && w.of.HitRatio != nil {
			parts = append(parts, w.name+" "+human.Percent(*w.of.HitRatio))
			lowest = min(lowest, *w.of.HitRatio)
		}
	}
	if lowest == 1 {
		return ""
	}
	return strings.Join(parts, ", ")
}

// hitsFigure shows the hit ratio over time.
func hitsFigure(rec *results.Record) *figure {
	all := intervals(rec)
	if len(all) < 2 || !missed(rec) {
		return nil
	}
	ratio := func(i results.Interval) float64 {
		if i.HitRatio == nil {
			return math.NaN()
		}
		return 100 * *i.HitRatio
	}
	percent := func(x float64) string { return human.Percent(x / 100) }
	f := overTime(rec, chart.Lines{ID: "hits", Title: "Hit ratio over time",
		Description: fmt.Sprintf("Share of the reads that found their key in each interval; %s of all.", human.Percent(*rec.Totals.HitRatio)),
		X:           timeAxis(all),
		Y:           chart.Axis{Label: "hits among reads", Zero: true, Format: func(x float64) string { return fmt.Sprintf("%g %%", x) }},
		Lines:       []chart.Line{intervalLine(all, "hit ratio", ratio)},
	}, percent, human.NewTable("from", "for", "hit ratio", "p99").Numbers(0))
	for _, i := range rec.Intervals {
		f.table.Add(human.Seconds(i.AtSeconds), human.Seconds(i.Seconds), human.Optional(i.HitRatio, human.Percent), human.Micros(i.P99US))
	}
	return f
}
