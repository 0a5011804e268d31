package report

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// maxTiles is the number of main figures of a single system.
const maxTiles = 4

// leadingMetrics returns the metrics that the runs were about, the most telling first.
func (h *headline) leadingMetrics() []string {
	usual := []string{"capacity", "throughput", "outside.throughput", "outside.p99", "p99", "migration", "skew"}
	var first []string
	if orZero(h.columns[0].counts.LostWrites) > 0 {
		first = []string{"lost-writes"}
	}
	switch {
	case hasRow(h.rows, "downtime"):
		first = []string{"downtime", "lost-writes", "during.p99"}
	case h.isAboutMigration():
		first = append(first, "migration", "pause", "during.p99")
	case hasRow(h.rows, "iteration.p99"):
		first = append(first, "iteration.rate", "iteration.p99")
	case hasRow(h.rows, "delivery.p99"):
		first = append(first, "delivery.p99")
	case h.comparison != nil && !slices.Contains(usual, h.comparison.Primary):
		first = append(first, h.comparison.Primary)
	}
	return append(first, usual...)
}

// rowsOf returns the rows that the table has of some metrics, each once.
func (h *headline) rowsOf(metrics ...string) (rows []row) {
	for _, metric := range metrics {
		if r := lists.Find(h.rows, func(r *row) bool { return r.metric == metric }); metric != "" && r != nil && !hasRow(rows, metric) {
			rows = append(rows, *r)
		}
	}
	return rows
}

// mainFigures returns the section with which a page follows its verdict: tiles for one system, and
// bars for several. It has the footnotes of these figures, since the table is further down.
func (h *headline) mainFigures() human.Section {
	s := human.Section{ID: tables.MainFiguresID, Only: human.OnPage}
	var rows []row
	if h.hasRemarks() {
		rows = h.rowsOf(append(h.leadingMetrics(), "hits", "outside.p50", "p50")...)
		rows = slices.DeleteFunc(rows, func(r row) bool { return r.metric == "during.p99" && !r.cells[0].figure.Known })
		rows = rows[:min(len(rows), maxTiles)]
		s.Tiles = lists.Map(rows, h.tile)
	} else {
		rows = h.rowsOf(append(h.leadingMetrics(), orZero(h.comparison).Primary, "cpu", "memory", "memory.key")...)
		rows = slices.DeleteFunc(rows, func(r row) bool { return rowBars(h.heads, r) == nil || showsOnlyResolution(r) })
		s.Pictures = slices.Concat(lists.Map(rows, func(r row) []human.Picture { return rowBars(h.heads, r) })...)
		s.Notes = barsLegend(h.comparison)
	}
	for _, f := range h.footnotes {
		isMarked := func(c cell) bool { return slices.Contains(c.marks, f) }
		if slices.ContainsFunc(rows, func(r row) bool { return slices.ContainsFunc(r.cells, isMarked) }) {
			s.Notes = append(s.Notes, human.Remark(f.line().Text))
		}
	}
	return s
}

// showsOnlyResolution reports whether a row has only upper bounds, as if no pause was seen. Bars would rank the probes.
func showsOnlyResolution(r row) bool {
	return !slices.ContainsFunc(r.cells, func(c cell) bool { return c.figure.Known && c.figure.Kind != assess.AtMost })
}

// tile returns the row of the only system with the first clause of its remark.
func (h *headline) tile(r row) human.Tile {
	c := *h.columns[0]
	c.brief = true
	remark := c.remark(r.metric)
	if isP99 := r.metric == "p99" || r.metric == "outside.p99"; isP99 && c.side == nil && assess.RateIsChosen(c.first()) {
		remark = c.latencyLoadText()
	}
	remark, _, _ = strings.Cut(remark, "; ")
	remark, _, _ = strings.Cut(remark, ","+softBreak)
	shown := r.cells[0]
	tile := human.Tile{Value: cmp.Or(shown.text, human.None) + shown.printed().Mark, Label: strings.TrimSpace(r.title), Remark: remark}
	if r.metric == "lost-writes" && r.cells[0].figure.Value > 0 {
		tile.Tone = human.Bad
	}
	return tile
}
