package report

import (
	"io"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/bycommand"
	"slotbench/results/compare"
	"slotbench/results/heads"
	"slotbench/results/tables"
)

// within returns the headline for some room. A low screen has no publishedRow, and none of their footnotes.
func (h headline) within(room squeeze) *headline {
	h.withoutPublished = room >= withoutPublished
	return h.filled()
}

// withPublished adds the metrics of assess.Published that have no row yet.
func (h *headline) withPublished(rows []row) []row {
	if h.withoutPublished || h.isSingle() || h.isAboutMigration() {
		return rows
	}
	var latencies, costs []row
	for _, metric := range assess.Published {
		switch {
		case hasRow(rows, metric), hasRow(rows, "outside."+metric):
		case slices.Contains(assess.PublishedLatencies, metric):
			latencies = append(latencies, h.publishedLatency(metric))
		case metric != "memory.used" || assess.Named(metric).MattersFor(h.records()):
			costs = append(costs, h.publishedCost(metric))
		}
	}
	p99 := slices.IndexFunc(rows, func(r row) bool { return r.metric == "p99" || r.metric == "outside.p99" })
	slices.Reverse(latencies) // the percentiles stay together, and the mean follows them
	return slices.Concat(rows[:p99+1], latencies, rows[p99+1:], costs)
}

// withTail adds the percentiles that the runs were asked to show, and the maximum if there is room.
func (h *headline) withTail(rows []row) []row {
	if h.isSingle() || h.isAboutMigration() {
		return rows
	}
	last := -1 // the row of the next lower percentile
	for _, metric := range assess.Quantiles {
		at := slices.IndexFunc(rows, func(r row) bool { return r.metric == metric || r.metric == "outside."+metric })
		isAsked := slices.ContainsFunc(h.records(), func(rec *results.Record) bool { return slices.Contains(rec.Config.Percentiles, metric) })
		switch {
		case at >= 0:
			last = at
		case isAsked:
			last++
			rows = slices.Insert(rows, last, h.publishedLatency(metric).as(mainRow))
		case metric == "max" && !h.withoutPublished:
			last++
			rows = slices.Insert(rows, last, h.publishedLatency(metric))
		}
	}
	return rows
}

// isSingle reports whether the table leads the report of one run, which has tables of latencies, nodes and events.
func (h *headline) isSingle() bool { return h.comparison == nil && len(h.columns) == 1 }

// isAboutMigration reports whether the runs only time a move, as in loadgen migrate. Their length
// depends on that move, so figures of the whole runs would not compare.
func (h *headline) isAboutMigration() bool {
	endsWithIt := h.all(func(rec *results.Record) bool { return rec.Config.UntilEvents && !assess.EventsDecidedLength(rec) })
	return endsWithIt || orZero(h.comparison).Primary == "migration"
}

func (h *headline) publishedLatency(metric string) row {
	r := h.figures(metric).as(publishedRow)
	r.title = metric + " latency"
	if slices.ContainsFunc(h.columns, hasMigration) {
		r.title = metric + " of the whole run"
	}
	for i, c := range h.columns {
		if len(r.cells[i].marks) == 0 && assess.Named(metric).WhyTooFew(c.records, true) != "" {
			h.qualify(&r.cells[i], tables.FewSamples, tables.FewSamplesNote)
		}
	}
	return r
}

// publishedCost returns a row with only the changes that make a system better or worse. The size of a process rarely does.
func (h *headline) publishedCost(metric string) row {
	r := h.figures(metric).as(publishedRow)
	for i := range r.cells {
		if !differs(r.cells[i].change) {
			r.cells[i].change = nil
		}
	}
	return r
}

// poolsRates reports whether the rates of a system are those of all its runs together, as its latencies always are.
func (c *column) poolsRates() bool {
	return c.side != nil && c.side.InTurns() && c.side.Runs >= compare.MinRuns
}

// byCommand returns the table with a row for each command and system.
func (h *headline) byCommand(role human.Role) []human.Section {
	notes := commandNotes{table: h.filled(), above: len(h.footnotes)}
	return bycommand.Sections("system", h.systems(heads.Head.String), notes, role)
}

func (h *headline) operationsCSV(w io.Writer) error {
	return bycommand.CSV(w, h.systems(heads.Head.Whole))
}

func (h *headline) systems(name func(heads.Head) string) []bycommand.System {
	return lists.Map(h.columns, func(c *column) bycommand.System {
		return bycommand.System{Name: name(c.head), Runs: c.records, PoolsRates: c.poolsRates(), Figure: c.figure}
	})
}

// commandNotes continues the footnotes of a headline.
type commandNotes struct {
	table *headline // a copy, which gains footnotes
	above int       // how many the headline explains itself
}

// Mark implements bycommand.Footnotes.
func (n commandNotes) Mark(system string, f assess.Figure) string {
	at := slices.IndexFunc(n.table.columns, func(c *column) bool { return c.head.String() == system })
	return cell{marks: n.table.notesOn(n.table.columns[at], f)}.printed().Mark
}

// FewSamples implements bycommand.Footnotes.
func (n commandNotes) FewSamples() string {
	return n.table.note(tables.FewSamples, "", "", tables.FewSamplesNote).mark
}

// Lines implements bycommand.Footnotes.
func (n commandNotes) Lines() []human.Line {
	return lists.Map(n.table.footnotes[n.above:], (*footnote).line)
}
