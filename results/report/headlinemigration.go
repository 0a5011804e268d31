package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// migrationRow returns the time of the migrations, or why a cluster has none. There is no row if no system was to migrate.
func (h *headline) migrationRow() row {
	r := h.figures("migration")
	for i, c := range h.columns {
		switch rec := c.first(); {
		case slices.ContainsFunc(c.records, migrationFailed):
			r.cells[i] = wordsCell("migration", "FAILED")
		case r.cells[i].text != "":
			h.noteRoundTrips(c, &r.cells[i])
		case rec.Unfinished:
		case rec.Config.MigrateSlots > 0:
			r.cells[i] = wordsCell("migration", "none moved")
		case couldMigrate(rec):
			r.cells[i].text = "needs --migrate 100"
		}
	}
	if !slices.ContainsFunc(r.cells, func(c cell) bool { return c.values != nil }) {
		return row{}
	}
	return r.as(mainRow)
}

// couldMigrate reports whether a run has left an existing cluster alone, where slots move only on request.
func couldMigrate(rec *results.Record) bool {
	return !rec.Unfinished && !rec.Target.Launched && rec.Target.Mode == "cluster" && rec.NodesAtStart() > 1 && len(rec.Events) == 0
}

// noteRoundTrips marks a migration time that says more about the distance than about the servers.
func (h *headline) noteRoundTrips(c *column, time *cell) {
	var trips, all float64
	for _, rec := range c.records {
		for _, m := range rec.Migrations {
			trips += m.RoundTripSeconds
			all += m.Seconds
		}
	}
	if trips > all/2 {
		text := fmt.Sprintf("at least %d %% of it is round trips between loadgen and the nodes", int(100*trips/all))
		time.marks = append(time.marks, h.note("round_trips", "", c.head.String(), text))
	}
}

func migrates(rec *results.Record) bool { return len(rec.Migrations) > 0 }

func migrationFailed(rec *results.Record) bool {
	return slices.ContainsFunc(rec.Migrations, func(m results.Migration) bool { return m.Error != "" })
}

// medianRow returns the number of moves behind each migration time, if any has several.
func (h *headline) medianRow() row {
	if !slices.ContainsFunc(h.columns, func(c *column) bool { return c.counts.MedianOfMoves > 1 }) {
		return row{}
	}
	return h.counts("  median of", (*column).movesCell)
}

func (c *column) movesCell() cell {
	most := c.counts.MedianOfMoves
	if most == 0 {
		return cell{}
	}
	moves := cell{text: human.Counted(most, "move"), values: []human.Field{valueOf("migration_median_of", most)}}
	for _, rec := range c.records {
		if slices.ContainsFunc(rec.Migrations, func(m results.Migration) bool { return m.TimedMoves() != most }) {
			moves.text = "up to " + human.Counted(most, "move")
			moves.values[0].Bound = assess.AtMost
		}
	}
	return moves
}

// add appends a part to a cell that lists several values.
func (c *cell) add(text string, v human.Field) {
	c.text = listed([]string{c.text, text}, ","+softBreak)
	c.values = append(c.values, v)
}

func movedCell(c *column) (moved cell) {
	if slots := c.counts.MovedSlots; slots != nil {
		moved.add(human.Counted(*slots, "slot"), valueOf("moved_slots", slots))
	}
	if keys := c.counts.MovedKeys; keys != nil {
		moved.add(human.Counted(*keys, "key"), valueOf("moved_keys", keys))
	}
	if bytes := c.counts.MovedBytes; bytes != nil {
		v := valueOf("moved_bytes", bytes)
		if c.counts.BytesEstimated {
			v.Bound = "estimated"
		}
		moved.add(bytesText(*bytes, c.counts.BytesEstimated), v)
	}
	return moved
}

// redirectsRow returns the redirects of one move. The only system has their kinds as a remark.
func (h *headline) redirectsRow() row {
	r := h.figuresIf("redirects", isDetailed).indented()
	if h.hasRemarks() {
		return r
	}
	for i, c := range h.columns {
		if kinds := c.redirectKinds(); r.cells[i].text != "" {
			r.cells[i].text = cmp.Or(kinds.text, r.cells[i].text)
			r.cells[i].values = kinds.values
		}
	}
	return r
}

// redirectKinds holds the error replies after which a client sends its request again.
var redirectKinds = []string{"MOVED", "ASK", "TRYAGAIN"}

// redirectKinds counts the redirects of each kind. Its text has those that occurred.
func (c *column) redirectKinds() (kinds cell) {
	for _, kind := range redirectKinds {
		f, text := c.figure("redirects."+strings.ToLower(kind)), ""
		if f.Value > 0 {
			text = f.String() + " " + kind
		}
		kinds.add(text, tables.FigureField(f))
	}
	return kinds
}

// duringRows returns the p99 during events and, if some were too short for one, their slowest request.
// The prefix of the metrics' names chooses between requests and iterations.
func (h *headline) duringRows(prefix string) []row {
	p99, slowest := h.figures(prefix+"p99"), row{title: "  slowest " + sampleName(prefix), cells: make([]cell, len(h.columns))}
	if slices.ContainsFunc(h.records(), hasOtherEvents) {
		p99.title = strings.Replace(p99.title, "migration", "events", 1)
	}
	for i, c := range h.columns {
		own, instead := &p99.cells[i], c.slowestInsteadOfP99(prefix)
		switch {
		case instead.Known && h.inSheet: // the maximum has a column of its own
			own.add("max "+instead.String(), tables.FigureField(instead))
			h.qualify(own, "no_p99", "")
		case instead.Known && h.hasRemarks(): // its remark has the maximum
			own.text = human.None
		case instead.Known:
			own.text = "too few" + softBreak + sampleName(prefix) + "s"
			slowest.cells[i].text = instead.String()
		case c.side != nil && len(orZero(c.side.Figure(p99.metric)).Values) < c.side.Runs:
			h.qualify(own, "some_runs", "only from the runs whose event had enough samples")
		}
	}
	return []row{p99, slowest}
}

// sampleName says what the latencies with a prefix are taken of.
func sampleName(prefix string) string {
	if strings.Contains(prefix, "iteration") {
		return "iteration"
	}
	return "request"
}

// hasOtherEvents reports whether a run has events that are no migrations.
func hasOtherEvents(rec *results.Record) bool {
	return slices.ContainsFunc(rec.Events, func(e results.Event) bool { return rec.MigrationOf(e) == nil })
}

// slowestInsteadOfP99 returns the maximum during events that were too short for a p99. Otherwise it is not Known.
func (c *column) slowestInsteadOfP99(prefix string) assess.Figure {
	if c.figure(prefix + "p99").Known {
		return assess.Figure{}
	}
	return c.slowest(prefix + "max")
}

// tooFewText stands next to the missing p99 of the only system. Only the details of a run have room for the remedy.
func (c *column) tooFewText(prefix string) string {
	text := "too few " + sampleName(prefix) + "s; slowest " + c.slowestInsteadOfP99(prefix).String()
	remedy := "raise --rate"
	if c.first().Config.WaitTime != nil {
		remedy = "raise --connections"
	}
	switch {
	case c.brief, c.side != nil:
		return text
	case hasOtherEvents(c.first()):
		return clauses(text, remedy)
	}
	return clauses(text, "move more slots, or "+remedy)
}

// slowest returns the highest value that a maximum has in any run.
func (c *column) slowest(metric string) assess.Figure {
	f := c.figure(metric)
	if f.Known && c.side != nil {
		f.Value = slices.Max(c.side.Figure(f.Metric).Values)
	}
	return f
}
