package report

import (
	"io"
	"reflect"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
)

// recordColumns says how records and their parts become rows of CSV.
var recordColumns = &output.Columns{
	Omit: []string{"_hdr"}, // whole histograms
	First: []reflect.Type{
		reflect.TypeFor[[]results.Migration](), reflect.TypeFor[[]results.Event](), reflect.TypeFor[[]results.Delivery](),
	},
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
// pivot tables need this form. A metric is named by its path in the JSON.
func MetricsCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, metricRows)
}

// metricRows returns the numbers of a record in the order of its fields.
func metricRows(rec *results.Record) (rows []metricRow) {
	cells := output.Flatten(recordColumns, rec)
	for _, m := range assess.Appended() { // they have no field of their own
		if f := lists.Find(rec.Figures, func(f *results.Figure) bool { return f.Metric == m.Name }); f != nil {
			cells = append(cells, output.Cell{Name: "figures." + m.Column(), Text: output.Number(f.Value), Numeric: true})
		}
	}
	for _, cell := range blankUnknown(rec, "", cells) {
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
