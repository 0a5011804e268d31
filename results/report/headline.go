package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// The headline is the table with which a run, several runs and a comparison begin in every
// medium. It shows what package assess has found, and judges nothing.
//
//	headline.go         columns, cells and their footnotes
//	headlinerows.go     which rows there are
//	headlinemove.go     the rows about one move
//	headlinerealmove.go  the command that measures a larger move
//	headlineremarks.go  what a single run says next to its figures
//	headlinenames.go    the heads of the columns
//	headlineconditions.go  the load and the CPUs, above the table
//	headlinenoise.go  saying once that the machine was noisy
//	headlinelayout.go   fitting the table to its medium

// headline holds the systems of the table, and the footnotes of its cells so far.
type headline struct {
	columns    []*column
	comparison *compare.Comparison // nil: each column is one run
	footnotes  []string
	noted      []notice.Code // of the notices that a footnote quotes
	noiseMark  string        // of the footnote on noise; "": there is none
}

// column is a system with its runs.
type column struct {
	head    head
	records []*results.Record // none in a comparison that was read from JSON
	figure  func(metric string) assess.Figure
	counts  results.RunCounts
	side    *compare.Summary // nil outside a comparison
	against *compare.Pair    // nil for the baseline, and if the runs are too few for statistics
}

// first returns the run that stands for the configuration of all.
func (c *column) first() *results.Record {
	if len(c.records) == 0 {
		return &results.Record{}
	}
	return c.records[0]
}

// runsHeadline returns a headline with a column for each run.
func runsHeadline(records []*results.Record, paths ...string) *headline {
	h := &headline{}
	for i, name := range runHeads(records, paths...) {
		own := records[i : i+1]
		h.columns = append(h.columns, &column{head: name, records: own, figure: assess.Run(own[0]).Figure, counts: assess.Counts(own)})
	}
	return h
}

// comparisonHeadline returns a headline with a column for each side.
func comparisonHeadline(c *compare.Comparison) *headline {
	h := &headline{comparison: c}
	for i, name := range sideHeads(c.Sides) {
		side := &c.Sides[i]
		col := &column{head: name, records: side.Records(), figure: side.Assessed, counts: side.RunCounts, side: side}
		if i > 0 && min(side.Runs, c.Sides[0].Runs) >= c.MinRuns {
			col.against = &c.Against[i-1]
		}
		h.columns = append(h.columns, col)
	}
	return h
}

// runHeadline returns the headline of a single run.
func runHeadline(rec *results.Record) *headline { return runsHeadline([]*results.Record{rec}) }

// records returns the runs of all systems.
func (h *headline) records() []*results.Record {
	return slices.Concat(lists.Map(h.columns, func(c *column) []*results.Record { return c.records })...)
}

// isOneRun reports whether the table describes a single run, and so has room for remarks.
func (h *headline) isOneRun() bool { return h.comparison == nil && len(h.columns) == 1 }

// cell is a figure or some words, with the mark of a footnote and the change against the baseline.
type cell struct{ text, mark, change string }

// figureCell returns the cell of a metric. It is empty if the system has no such figure.
func (h *headline) figureCell(c *column, metric string) cell {
	f := c.figure(metric)
	if !f.Known {
		return cell{}
	}
	return cell{text: assessedText(f), mark: h.footnote(f), change: c.change(metric)}
}

const unknown = "unknown"

// assessedText returns a figure with its unit, and marks a bound.
func assessedText(f assess.Figure) string {
	switch unit := assess.Named(f.Metric).Unit; {
	case !f.Known:
		return human.None
	case f.Kind == assess.Unknown, f.Kind == assess.AtLeast && f.Value == 0:
		return unknown
	case unit == gate.PerSecond:
		return f.Mark() + human.Ops(f.Value)
	case unit == gate.Ratio:
		return f.Mark() + human.Ratio(f.Value)
	default:
		return f.Mark() + gate.Format(f.Value, unit)
	}
}

// change returns what the statistics say of a metric against the baseline, or "".
func (c *column) change(metric string) string {
	if c.against == nil {
		return ""
	}
	switch change := c.against.Change(metric); {
	case change == nil, change.Outcome == compare.NotMeasured, change.Outcome == compare.TooFew:
		return ""
	case change.Outcome == compare.NoClaim:
		return "?"
	default:
		return shownChange(change)
	}
}

// causeNotes words the causes whose evidence the verdict or a warning gives at length.
var causeNotes = map[string]string{
	assess.ByErrors:  "the run had errors, so this may not describe the server",
	assess.ByLoadgen: "loadgen was too busy or late, so the server may do better",
	assess.ByBacklog: "the rate was too high: requests queued, the longer the run the more",
}

// footnote returns the mark of the line that qualifies a figure, or "" if it needs none.
func (h *headline) footnote(f assess.Figure) string {
	text := f.Why
	if f.Metric == "pause" && f.Kind == assess.AtMost { // one note for all resolutions
		text = "no pause showed at this resolution of the probes (--pause-probes)"
	}
	if doubt := f.Doubt(); doubt != nil && f.Kind == assess.Measured {
		text = cmp.Or(causeNotes[doubt.Cause], text)
		if doubt.Code == results.RunPartial.Code {
			text = "the run is partial" // its verdict says why
		}
		if doubt.Cause == assess.ByNoise {
			h.noiseMark = h.mark(h.noiseNote())
			return h.noiseMark
		}
	}
	if text == "" {
		return ""
	}
	for _, c := range f.Caveats {
		if c.Text == text {
			h.noted = append(h.noted, c.Code)
		}
	}
	return h.mark(text)
}

// mark adds a footnote unless it exists, and returns its mark.
func (h *headline) mark(text string) string {
	text = withoutBoundLead(text)
	if !slices.Contains(h.footnotes, text) {
		h.footnotes = append(h.footnotes, text)
	}
	return footnoteMark(slices.Index(h.footnotes, text))
}

// footnoteMark returns the mark of a footnote. Raised digits would read as powers of the unit.
func footnoteMark(index int) string {
	if marks := strings.Split("*†‡§¶", ""); index < len(marks) {
		return marks[index]
	}
	return fmt.Sprintf("[%d]", index+1)
}

// screenGates returns the gates, which refer to a footnote instead of repeating it.
func (h *headline) screenGates(gates []gate.Result) human.Section {
	return gate.Section(lists.Map(gates, func(g gate.Result) gate.Result {
		if i := slices.Index(h.footnotes, withoutBoundLead(g.Why)); i >= 0 {
			g.Why = "see " + footnoteMark(i)
		}
		return g
	}))
}

// screenNotices returns the warnings that say more than the table and its footnotes.
func (h *headline) screenNotices(all notice.List) notice.List {
	return all.Serious().Where(func(n notice.Notice) bool { return h.concerns(n) && !slices.Contains(h.noted, n.Code) })
}

// concerns reports whether people need a notice below the table. Single runs have no row for memory, and
// their cells show which systems migrated, and how.
func (h *headline) concerns(n notice.Notice) bool {
	switch {
	case h.repeatsNoise(n), n.Code == "system_failed" && h.comparison.Side(n.Subject) == nil:
		return false
	case h.comparison == nil || !isSingleRuns(h.comparison):
		return true
	}
	return n.Code != "memory_method_differs" && (n.Code != "load_differs" || !h.onlyMigrationsDiffer())
}

// onlyMigrationsDiffer reports whether the loads are equal, except for their migrations.
func (h *headline) onlyMigrationsDiffer() bool {
	load := func(rec *results.Record) map[string]string {
		still := *rec
		still.Migrations = nil
		still.Config.MigrateSlots = 0
		properties, _ := compare.Properties(&still)
		return properties
	}
	base := load(h.columns[0].first())
	return h.all(func(rec *results.Record) bool { return maps.Equal(load(rec), base) })
}
