package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// row is a line of the headline.
type row struct {
	title  string
	metric string // "" for words and counts
	cells  []cell
}

func (r row) isEmpty() bool {
	return !slices.ContainsFunc(r.cells, func(c cell) bool { return c.text != "" })
}

// rows returns the rows that some system has, and collects their footnotes.
func (h *headline) rows() []row {
	rows := []row{h.systemRow(), h.ownRow("load", workloadTraits), h.ownRow("CPUs", cpuTraits), h.figures("downtime", "downtime")}
	rows = append(rows, h.throughputRows()...)
	rows = append(rows, h.useRows()...)
	rows = append(rows, h.latencyRow("p50"), h.latencyRow("p99"), h.rateRow(), h.migrationRow())
	rows = append(rows, h.methodRows()...)
	rows = append(rows, h.words("  moved", movedCell), h.figures("  data rate", "migration.rate"), h.redirectsRow(),
		h.figuresIf(h.pauseTitle(), "pause", func(c *column) bool { return !h.isOneRun() && migrates(c.first()) }),
		h.figuresIf(metricTitle("during.throughput"), "during.throughput", func(c *column) bool { return h.dividesThroughput() && hasOwnRate(c) }),
		h.duringRow(), h.skewRow(), h.figures("thread skew", "skew.threads"))
	for _, metric := range h.furtherMetrics() {
		if !slices.ContainsFunc(rows, func(r row) bool { return r.metric == metric && !r.isEmpty() }) {
			rows = append(rows, h.figures(cmp.Or(h.wholeRunTitle(metric), metricTitle(metric)), metric))
		}
	}
	rows = append(rows, h.words("errors", errorsCell), h.lostRow(), h.words("verdict", verdictCell), h.words("gates", gatesCell))
	return h.withInterval(slices.DeleteFunc(rows, row.isEmpty))
}

// wholeRunTitle names a metric that the table has only if it decides a comparison with migrations.
// It returns "" for others.
func (h *headline) wholeRunTitle(metric string) string {
	if metric == "p50" || metric == "p99" || (metric == "throughput" && h.dividesThroughput()) {
		return metric + " of the whole run"
	}
	return ""
}

// systemRow says what the systems are whose names the user chose.
func (h *headline) systemRow() row {
	return h.words("system", func(c *column) string {
		if c.side == nil || len(c.records) == 0 || isAutomaticName(c.side) {
			return ""
		}
		own := headOf(c.first(), flagsIn(c.first().Config.SystemFlags))
		return strings.Join(append([]string{own.product}, own.facts...), ","+softBreak)
	})
}

// figures returns the row of a metric.
func (h *headline) figures(title, metric string) row {
	return h.figuresIf(title, metric, func(*column) bool { return true })
}

// figuresIf returns the row of a metric that applies only to some systems.
func (h *headline) figuresIf(title, metric string, applies func(*column) bool) row {
	return row{title, metric, lists.Map(h.columns, func(c *column) cell {
		if !applies(c) {
			return cell{}
		}
		return h.figureCell(c, metric)
	})}
}

// words returns a row of texts. It is empty for a single run, which says the same at more
// length in its remarks and below the table.
func (h *headline) words(title string, text func(*column) string) row {
	if h.isOneRun() {
		return row{}
	}
	return row{title: title, cells: lists.Map(h.columns, func(c *column) cell { return cell{text: text(c)} })}
}

// all reports whether the configuration of every system has a property.
func (h *headline) all(has func(*results.Record) bool) bool {
	return !slices.ContainsFunc(h.columns, func(c *column) bool { return !has(c.first()) })
}

// throughputRows returns the peaks, and the rates that loadgen did not choose.
func (h *headline) throughputRows() []row {
	peak := "capacity"
	if h.comparison != nil && h.comparison.Primary == "throughput" && h.all(hasPeak) && h.all(assess.RateIsChosen) {
		peak = "throughput" // the same figure, with the statistics of the conclusion
	}
	rows := []row{h.figures("peak throughput", peak), h.throughputRow()}
	base := clientsAndPipeline(h.columns[0].first())
	if !h.all(func(rec *results.Record) bool { return !rec.Config.GivenConnections && clientsAndPipeline(rec) == base }) {
		rows = append(rows, h.words("  with", func(c *column) string { return strings.Replace(clientsAndPipeline(c.first()), ", ", ","+softBreak, 1) }))
	}
	return rows
}

// hasOwnRate reports whether a system's throughput is not a rate that loadgen chose.
func hasOwnRate(c *column) bool { return !assess.RateIsChosen(c.first()) }

// isSlowedByMigration reports whether a system's throughput may be another in its migration.
func isSlowedByMigration(c *column) bool {
	return hasOwnRate(c) && slices.ContainsFunc(c.records, assess.MigrationSetsThroughput)
}

// dividesThroughput reports whether the table has the throughput outside the migration and in it.
func (h *headline) dividesThroughput() bool {
	lacking := func(c *column) bool { return !c.figure("outside.throughput").Known && c.figure("throughput").Known }
	return slices.ContainsFunc(h.columns, isSlowedByMigration) && !slices.ContainsFunc(h.columns, lacking)
}

// throughputRow is like latencyRow for the throughput.
func (h *headline) throughputRow() row {
	if h.dividesThroughput() {
		return h.figuresIf(metricTitle("outside.throughput"), "outside.throughput", hasOwnRate)
	}
	r := h.figuresIf("throughput", "throughput", hasOwnRate)
	for i, c := range h.columns {
		if isSlowedByMigration(c) && r.cells[i].text != "" {
			r.cells[i].mark += h.mark(includesMigration)
		}
	}
	return r
}

const includesMigration = "of the whole run, which includes the migration"

// useRows returns what servers with --cores took of them at their peak.
func (h *headline) useRows() []row {
	used, each := h.figures("  CPUs used", "cpu.used"), h.figures("  per CPU second", "cpu.throughput")
	for i, c := range h.columns {
		if f := c.figure(used.metric); f.Known && f.Kind != assess.Unknown {
			used.cells[i].text = fmt.Sprintf("%s%.2f of %d", f.Mark(), f.Value, c.first().Config.Cores)
		}
		each.cells[i].text = strings.TrimSuffix(each.cells[i].text, "/s")
	}
	return []row{used, each}
}

// skewRow returns the slot skew, followed by that at the end if slots have moved.
func (h *headline) skewRow() row {
	r := h.figures("slot skew", "skew")
	for i, c := range h.columns {
		shown := &r.cells[i]
		if shown.text == "" {
			continue
		}
		if after := c.skewAfter(); after != "" {
			shown.text += " →" + softBreak + after
		}
		if why := assess.OutdatedSkew(c.first()); why != "" {
			shown.mark += h.mark(why)
		}
	}
	return r
}

// skewAfter returns the slot skew at the end, or "" if it is unknown or reads as that of the start.
func (c *column) skewAfter() string {
	before, after := c.figure("skew"), c.figure("skew.after")
	if !before.Known || !after.Known || human.Ratio(before.Value) == human.Ratio(after.Value) {
		return ""
	}
	return human.Ratio(after.Value)
}

// latencyRow returns a percentile of ordinary service. If a system with a migration lacks that
// figure, all have that of their whole runs.
func (h *headline) latencyRow(percentile string) row {
	outside := "outside." + percentile
	lacking := slices.ContainsFunc(h.columns, func(c *column) bool { return !c.figure(outside).Known && c.figure(percentile).Known })
	if !lacking && slices.ContainsFunc(h.records(), migrates) {
		return h.figures(metricTitle(outside), outside)
	}
	r := h.figures(percentile+" latency", percentile)
	for i, c := range h.columns {
		if migrates(c.first()) && r.cells[i].text != "" {
			r.cells[i].mark += h.mark(includesMigration)
		}
	}
	return r
}

// rateRow returns the load under which the latencies were measured.
func (h *headline) rateRow() row {
	if h.shared(givenRateText) != "" { // the line above the table has it
		return row{}
	}
	return h.words("  measured at", func(c *column) string {
		if closedLoop(c.first()) {
			return "saturation"
		}
		rates := lists.Map(c.records, func(rec *results.Record) float64 { return rec.Config.RatePerSec })
		if len(rates) == 0 || slices.Max(rates) <= 0 {
			return ""
		}
		return human.Ops(lists.Median(rates))
	})
}

// migrationRow returns the time of the migrations, or why a cluster has none.
func (h *headline) migrationRow() row {
	r := h.figures("migration time", "migration")
	for i, c := range h.columns {
		switch rec := c.first(); {
		case slices.ContainsFunc(c.records, migrationFailed):
			r.cells[i] = cell{text: "FAILED"}
		case r.cells[i].text != "" || rec.Unfinished:
		case rec.Config.MigrateSlots > 0:
			r.cells[i].text = "none moved"
		case !rec.Target.Launched && rec.Target.Mode == "cluster" && rec.NodesAtStart() > 1 && len(rec.Events) == 0:
			r.cells[i].text = "needs --migrate 100"
		}
	}
	return r
}

func migrates(rec *results.Record) bool { return len(rec.Migrations) > 0 }

func migrationFailed(rec *results.Record) bool {
	return slices.ContainsFunc(rec.Migrations, func(m results.Migration) bool { return m.Error != "" })
}

func movedCell(c *column) string {
	var parts []string
	if slots := c.counts.MovedSlots; slots != nil {
		parts = append(parts, human.Counted(*slots, "slot"))
	}
	if keys := c.counts.MovedKeys; keys != nil {
		parts = append(parts, human.Counted(*keys, "key"))
	}
	if bytes := c.counts.MovedBytes; bytes != nil {
		parts = append(parts, bytesText(*bytes, c.counts.BytesEstimated))
	}
	return strings.Join(parts, ","+softBreak)
}

// duringRow returns the p99 during events, or their slowest request if they were too short for one.
func (h *headline) duringRow() row {
	r := h.figures(h.duringTitle(), "during.p99")
	for i, c := range h.columns {
		if slowest := c.figure("during.max"); r.cells[i].text == "" && slowest.Known {
			if c.side != nil {
				slowest.Value = slices.Max(c.side.Figure(slowest.Metric).Values)
			}
			r.cells[i] = cell{text: "max " + assessedText(slowest), mark: h.mark("too few requests for a p99: move more slots, or raise --rate")}
		} else if c.side != nil && r.cells[i].text != "" && len(c.side.Figure(r.metric).Values) < c.side.Runs {
			r.cells[i].mark += h.mark("only from the runs whose event had enough requests")
		}
	}
	return r
}

// pauseTitle avoids a superlative for the typical value of several runs.
func (h *headline) pauseTitle() string {
	if h.comparison != nil && !isSingleRuns(h.comparison) {
		return "  typical pause"
	}
	return "  longest pause"
}

func (h *headline) duringTitle() string {
	onlyMigrates := func(rec *results.Record) bool {
		return !slices.ContainsFunc(rec.Events, func(e results.Event) bool { return migrationOf(rec, e) == nil })
	}
	if h.all(onlyMigrates) {
		return "p99 in migration"
	}
	return "p99 in events"
}

// furtherMetrics returns the metrics that only some tables have.
func (h *headline) furtherMetrics() (metrics []string) {
	wanted := []string{"delivery.p99", "hits"}
	if c := h.comparison; c != nil {
		if !isSingleRuns(c) || h.wholeRunTitle(c.Primary) == "" {
			metrics = []string{c.Primary}
		}
		if !isSingleRuns(c) {
			wanted = append(wanted, "undisturbed.p99", "cpu", "memory")
		}
	}
	records := h.records()
	return append(metrics, slices.DeleteFunc(wanted, func(name string) bool { return !assess.Named(name).ShownFor(records) })...)
}

// lostRow returns the lost writes. A single run without an outage has them next to its errors.
func (h *headline) lostRow() row {
	if !h.isOneRun() {
		r := h.figures("lost writes", "lost-writes")
		for i, c := range h.columns {
			if checked := checkedText(c.records...); r.cells[i].text != "" && r.cells[i].text != unknown && checked != "" {
				r.cells[i].text += " of " + checked
			}
		}
		return r
	}
	hasOutage := worstOutage(h.columns[0].first()) != nil
	r := h.figuresIf("lost writes", "lost-writes", func(c *column) bool { return hasOutage || orZero(c.counts.LostWrites) > 0 })
	if hasOutage && r.isEmpty() {
		r.cells[0].text = human.None
	}
	return r
}

// checkedText names the keys that runs have read back, or returns "".
func checkedText(records ...*results.Record) string {
	keys := lists.SumOf(records, func(rec *results.Record) int64 { return orZero(rec.Integrity).Keys })
	which := "moved"
	if slices.ContainsFunc(records, func(rec *results.Record) bool { return worstOutage(rec) != nil || !migrates(rec) }) {
		which = "checked"
	}
	if keys == 0 {
		return ""
	}
	return strings.Replace(human.Counted(keys, which+" key"), " ", softBreak, 1)
}

func errorsCell(c *column) string { return human.Count(c.counts.Errors) }

func verdictCell(c *column) string {
	switch rec := c.first(); {
	case c.side != nil:
		return verdictOf(c.side)
	case rec.Partial != "":
		return rec.Verdict.Status + ", partial"
	default:
		return rec.Verdict.Status
	}
}

func gatesCell(c *column) string {
	if c.side != nil { // a comparison lists its gates below
		return ""
	}
	outcome, _ := gate.Cells(c.first().Gates)
	return outcome.Text
}

// withInterval inserts the intervals of the changes below the metric that decides a comparison.
func (h *headline) withInterval(rows []row) []row {
	if h.comparison == nil {
		return rows
	}
	intervals := h.words(fmt.Sprintf("  %.0f %% interval", 100*h.comparison.Confidence), func(c *column) string {
		if c.against == nil {
			return ""
		}
		return intervalText(c.against.Primary().Interval)
	})
	at := slices.IndexFunc(rows, func(r row) bool { return r.metric == h.comparison.Primary })
	if at < 0 || intervals.isEmpty() {
		return rows
	}
	return slices.Insert(rows, at+1, intervals)
}
