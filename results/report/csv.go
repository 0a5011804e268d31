package report

import (
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
)

// CSV writes a header and one line for each record. A column's name is the path
// of its field in the JSON. The columns depend only on the schema;
// docs/record-format.md lists them.
func CSV(w io.Writer, records ...*results.Record) error {
	return rowsCSV(w, lists.Map(records, func(rec *results.Record) results.Record { return *rec }))
}

// EventsCSV writes a header and one line for each event of the records. Each
// line begins with the record's name and start time.
func EventsCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, func(rec *results.Record) []results.Event { return rec.Events })
}

// NodesCSV writes a header and one line for each node, in the same form as
// EventsCSV.
func NodesCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, func(rec *results.Record) []results.Node { return rec.Nodes })
}

// OperationsCSV writes a header and one line for each operation, in the same
// form as EventsCSV.
func OperationsCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, func(rec *results.Record) []results.Operation { return rec.Operations })
}

// linesCSV writes a line for each element of a list in the records.
func linesCSV[T any](w io.Writer, records []*results.Record, of func(*results.Record) []T) error {
	lines := [][]string{append([]string{"run.name", "run.started"}, rowOf[T](nil).names...)}
	for _, rec := range records {
		for _, element := range of(rec) {
			lines = append(lines, append([]string{human.SheetText(human.Clean(rec.Name)), rec.Started.Format(time.RFC3339Nano)}, rowOf(&element).cells...))
		}
	}
	return csv.NewWriter(w).WriteAll(lines)
}

type csvRow struct {
	names, cells []string
	figures      []metricRow // the cells that are numbers
}

// rowOf returns the names and the cells of a struct's fields. If v is nil, the
// cells are empty.
func rowOf[T any](v *T) (row csvRow) {
	row.object(reflect.ValueOf(v).Elem(), reflect.TypeFor[T](), "")
	row.moveToEnd(addedColumns[reflect.TypeFor[T]()])
	return row
}

// object adds the fields of a struct. For a nil struct pointer, v is the zero
// Value and the cells stay empty.
func (r *csvRow) object(v reflect.Value, typ reflect.Type, path string) {
	for i := range typ.NumField() {
		field := typ.Field(i)
		inner := reflect.Value{}
		if v.IsValid() {
			inner = v.Field(i)
		}
		r.field(inner, field.Type, path+results.JSONName(field))
	}
}

func (r *csvRow) field(v reflect.Value, typ reflect.Type, path string) {
	if strings.HasSuffix(path, "_hdr") {
		return // leave out whole histograms
	}
	if typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
		if v.IsValid() {
			v = v.Elem() // not valid if nil
		}
	}
	switch {
	case typ == reflect.TypeFor[time.Time]():
		r.cell(v, path, func() string { return v.Interface().(time.Time).Format(time.RFC3339Nano) })
	case typ.Kind() == reflect.Struct:
		r.object(v, typ, path+".")
	case typ == reflect.TypeFor[[]results.Migration](), typ == reflect.TypeFor[[]results.Event](), typ == reflect.TypeFor[[]results.Delivery]():
		first := reflect.Value{}
		if v.IsValid() && v.Len() > 0 {
			first = v.Index(0)
		}
		r.object(first, typ.Elem(), path+".0.")
	case path == "verdict.reasons":
		r.cell(v, path, func() string { return strings.Join(v.Interface().([]string), "; ") })
	case typ.Kind() == reflect.Slice || typ.Kind() == reflect.Map:
		// Leave out lists, since their lengths differ between records.
	default:
		r.cell(v, path, func() string { return csvText(v) })
	}
}

func (r *csvRow) cell(v reflect.Value, path string, text func() string) {
	r.names = append(r.names, path)
	if !v.IsValid() {
		r.cells = append(r.cells, "")
		return
	}
	cell := human.Clean(text()) // on one line, since some programs treat each line as a row
	if v.Kind() == reflect.String {
		cell = human.SheetText(cell)
	}
	r.cells = append(r.cells, cell)
	if v.CanInt() || v.CanFloat() {
		if figure, err := strconv.ParseFloat(cell, 64); err == nil {
			r.figures = append(r.figures, metricRow{path, figure, unitOf(path)})
		}
	}
}

// csvDigits is the number of significant digits of measured numbers. Further
// digits would be random, and hard to read.
const csvDigits = 7

// csvNumber returns a measured number without an exponent.
func csvNumber(f float64) string {
	if f == 0 || math.IsNaN(f) || math.IsInf(f, 0) {
		return strconv.FormatFloat(f, 'f', -1, 64)
	}
	decimals := max(0, csvDigits-1-int(math.Floor(math.Log10(math.Abs(f)))))
	text := strconv.FormatFloat(f, 'f', decimals, 64)
	if decimals > 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text
}

// csvText returns a single value as text. Numbers have no thousands separators.
// Integers have all their digits.
func csvText(v reflect.Value) string {
	if v.Kind() != reflect.Float64 {
		return fmt.Sprint(v.Interface())
	}
	if f := v.Float(); !math.IsNaN(f) && !math.IsInf(f, 0) {
		return csvNumber(f)
	}
	return ""
}

// rowsCSV writes structs as CSV, with the names of their JSON fields as the
// header.
func rowsCSV[Row any](w io.Writer, rows []Row) error {
	lines := [][]string{rowOf[Row](nil).names}
	for _, row := range rows {
		lines = append(lines, rowOf(&row).cells)
	}
	return csv.NewWriter(w).WriteAll(lines)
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
	return linesCSV(w, records, func(rec *results.Record) []metricRow { return rowOf(rec).figures })
}

// IntervalsCSV writes a line for each interval of the measurement: throughput,
// errors and response times over time.
func IntervalsCSV(w io.Writer, records ...*results.Record) error {
	return linesCSV(w, records, func(rec *results.Record) []results.Interval { return rec.Intervals })
}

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

// comparisonCSV writes a line for each pair and metric. Comparisons with the
// first side come first.
func comparisonCSV(w io.Writer, c *compare.Comparison) error {
	lines := [][]string{{"base", "other", "metric", "unit", "primary", "base.runs", "other.runs", "base.center", "other.center",
		"ratio", "ratio.low", "ratio.high", "p", "p.corrected", "detectable", "power_5", "runs_for_5", "outcome", "note"}}
	for _, p := range slices.Concat(c.Against, c.Among) {
		base, other := c.Side(p.Base), c.Side(p.Other)
		for j := range p.Changes {
			lines = append(lines, csvChange(&p, &p.Changes[j], base, other))
		}
	}
	return csv.NewWriter(w).WriteAll(lines)
}

func csvChange(p *compare.Pair, change *compare.Change, base, other *compare.Summary) []string {
	number := func(x *float64) string {
		if x == nil {
			return ""
		}
		return csvNumber(*x)
	}
	center := func(f *compare.Figure) string {
		if f == nil {
			return ""
		}
		return number(&f.Center)
	}
	var low, high *float64
	if change.Interval != nil {
		low, high = &change.Interval.Low, &change.Interval.High
	}
	ratioText, runsText := "", ""
	if change.Ratio > 0 {
		ratioText = number(&change.Ratio)
	}
	if change.RunsFor5 != nil {
		runsText = strconv.Itoa(*change.RunsFor5)
	}
	unit := ""
	if m, err := compare.MetricNamed(change.Metric); err == nil {
		unit = strings.ReplaceAll(string(m.Unit), "µ", "u") // spreadsheets often misread µ
	}
	return []string{human.SheetText(human.Clean(p.Base)), human.SheetText(human.Clean(p.Other)), change.Metric, unit, strconv.FormatBool(change.Primary),
		strconv.Itoa(base.Runs), strconv.Itoa(other.Runs), center(base.Figure(change.Metric)), center(other.Figure(change.Metric)),
		ratioText, number(low), number(high), number(change.P), number(change.Corrected), number(change.Detectable),
		number(change.Power5), runsText, change.Outcome, human.Clean(change.Note)}
}
