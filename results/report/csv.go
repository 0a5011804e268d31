package report

import (
	"cmp"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// CSV writes a header and one line for each record. A column's name is the path
// of its field in the JSON. The columns depend only on the schema;
// docs/reference/record-format.md lists them.
func CSV(w io.Writer, records ...*results.Record) error {
	lines := [][]string{output.Flatten[results.Record](recordColumns, nil).Names()}
	for _, rec := range records {
		lines = append(lines, blankUnknown(rec, "", output.Flatten(recordColumns, rec)).Texts())
	}
	return output.WriteCSV(w, lines)
}

// EventsCSV writes a header and one line for each event of the records. Each
// line begins with the record's name and start time. A program and what it
// has caused are one line.
func EventsCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, mergedEvents)
}

// NodesCSV writes a header and one line for each node, in the same form as
// EventsCSV.
func NodesCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, nodesOf)
}

func nodesOf(rec *results.Record) []results.Node { return rec.Nodes }

// linesCSV writes a line for each element of a list in the records.
func linesCSV[T any](w io.Writer, records []*results.Record, of func(*results.Record) []T) error {
	return output.WriteCSV(w, recordLines(records, of))
}

// recordLines returns the header and the lines of linesCSV.
func recordLines[T any](records []*results.Record, of func(*results.Record) []T) [][]string {
	lines := [][]string{append([]string{"run.name", "run.started"}, output.Flatten[T](recordColumns, nil).Names()...)}
	for _, rec := range records {
		for _, element := range of(rec) {
			run := []string{human.Clean(rec.Name), rec.Started.Format(time.RFC3339Nano)}
			row := output.Flatten(recordColumns, &element)
			switch element := any(element).(type) {
			case results.Node:
				row = blankUnknown(rec, "nodes.", row)
			case results.Event:
				blankShortRates(element, row)
			}
			lines = append(lines, append(run, row.Texts()...))
		}
	}
	return lines
}

// blankShortRates empties the rates of the periods around an event that are too short to have one.
func blankShortRates(e results.Event, row output.Cells) {
	windows := map[string]*results.Window{"before.ops_per_sec": e.Before, "during.ops_per_sec": e.During, "after.ops_per_sec": e.After}
	for i, cell := range row {
		if w, isRate := windows[cell.Name]; isRate && !hasRate(w) {
			row[i].Text = ""
		}
	}
}

// metricRow is one figure of a record. The unit is in ASCII, since spreadsheets
// often misread µs.
type metricRow struct {
	Metric string  `json:"metric"`
	Value  float64 `json:"value"`
	Unit   string  `json:"unit"`
}

// MetricsCSV writes a line for each figure of the records. Plotting tools and
// pivot tables need this form. A metric has the same name as its column in CSV.
func MetricsCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, metricRows)
}

// metricRows returns the numbers of a record in the order of its fields.
func metricRows(rec *results.Record) (rows []metricRow) {
	inOrder := *recordColumns
	inOrder.Order = nil
	for _, cell := range blankUnknown(rec, "", output.Flatten(&inOrder, rec)) {
		if value, err := strconv.ParseFloat(cell.Text, 64); cell.Numeric && err == nil {
			rows = append(rows, metricRow{cell.Name, value, unitOf(cell.Name)})
		}
	}
	return rows
}

// IntervalsCSV writes a line for each interval of the measurement: throughput,
// errors and response times over time.
func IntervalsCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, intervalsOf)
}

func intervalsOf(rec *results.Record) []results.Interval { return rec.Intervals }

// fieldUnits maps suffixes of field names to units.
var fieldUnits = []struct{ end, unit string }{
	{"_per_sec", "1/s"}, {"_us", "us"}, {"_ms", "ms"}, {"seconds", "s"}, {"_bytes", "B"}, {"_share", "share"},
}

// unitOf returns the unit that the suffix of a field's name indicates. Without
// such a suffix, it uses the unit of the enclosing object, as in
// response_us.p99. Counts and ratios have no unit.
func unitOf(path string) string {
	names := strings.Split(path, ".")
	if last := names[len(names)-1]; last == "count" {
		return ""
	}
	for i := len(names) - 1; i >= 0; i-- {
		for _, u := range fieldUnits {
			if strings.HasSuffix(names[i], u.end) {
				return u.unit
			}
		}
	}
	return ""
}

// comparisonCSV writes a line for each pair and metric. Comparisons with the first side
// come first. If that is the only side, the columns of the other stay empty.
func comparisonCSV(w io.Writer, c *compare.Comparison) error {
	return output.WriteCSV(w, comparisonLines(c))
}

// comparisonLines returns the header and the rows of comparisonCSV.
func comparisonLines(c *compare.Comparison) [][]string {
	lines := [][]string{{"base", "other", "metric", "unit", "primary", "base.runs", "other.runs", "base.center", "other.center",
		"ratio", "ratio.low", "ratio.high", "p", "p.corrected", "detectable", "power_5", "runs_for_5", "outcome", "note",
		"base.low", "base.high", "base.product", "base.verdict", "other.low", "other.high", "other.product", "other.verdict",
		"gate_outcome", "gates", "base.system", "other.system", "base.median_of", "other.median_of"}}
	heads := map[string]string{}
	for i, h := range sideHeads(c.Sides) {
		heads[c.Sides[i].Name] = human.Clean(h.Whole())
	}
	add := func(change *compare.Change, base, other *compare.Summary) {
		_, gates := gate.Columns(gate.OfSide(c.Gates, cmp.Or(other.Name, base.Name)))
		lines = append(lines, slices.Concat(csvChange(change, base, other), csvSide(base, change.Metric), csvSide(other, change.Metric), gates,
			[]string{heads[base.Name], heads[other.Name], csvMedianOf(base, change.Metric), csvMedianOf(other, change.Metric)}))
	}
	for _, p := range slices.Concat(c.Against, c.Among) {
		for _, change := range p.Changes {
			add(&change, c.Side(p.Base), c.Side(p.Other))
		}
	}
	if len(c.Sides) == 1 {
		for _, f := range listedFigures(c, &c.Sides[0]) {
			add(&compare.Change{Metric: f.Metric, Primary: f.Metric == c.Primary}, &c.Sides[0], &compare.Summary{})
		}
	}
	return lines
}

func csvChange(change *compare.Change, base, other *compare.Summary) []string {
	low, high := tables.Bounds(change.Interval)
	unit := strings.ReplaceAll(string(metricNamed(change.Metric).Unit), "µ", "u") // spreadsheets often misread µ
	return []string{human.Clean(base.Name), human.Clean(other.Name), change.Metric, unit, strconv.FormatBool(change.Primary),
		csvNumber(&base.Runs), csvNumber(tables.If(other.Name != "", other.Runs)),
		csvNumber(centerOf(base, change.Metric)), csvNumber(centerOf(other, change.Metric)),
		csvNumber(tables.If(hasRatio(change), change.Ratio)), csvNumber(low), csvNumber(high),
		csvNumber(change.P), csvNumber(change.Corrected), csvNumber(change.Detectable),
		csvNumber(change.Power5), csvNumber(change.RunsFor5), change.Outcome, human.Clean(change.Note)}
}

func csvSide(side *compare.Summary, metric string) []string {
	low, high := tables.Bounds(orZero(side.Figure(metric)).Interval)
	return []string{csvNumber(low), csvNumber(high), human.Clean(productOf(side)), verdictOf(side)}
}

// csvMedianOf returns of how many moves a side's runs took the median, if the metric rests on one.
func csvMedianOf(side *compare.Summary, metric string) string {
	return csvNumber(tables.If(strings.HasPrefix(metric, "migration") && side.MedianOfMoves > 0, side.MedianOfMoves))
}

func csvNumber[N int | float64](x *N) string {
	if x == nil {
		return ""
	}
	return output.Number(float64(*x))
}
