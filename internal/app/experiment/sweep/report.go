package sweep

import (
	"cmp"
	"io"
	"path/filepath"
	"slices"
	"strconv"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/bycommand"
	"slotbench/results/report"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// Report holds the result of a sweep. It implements experiment.Content.
type Report struct {
	*Result
	Folder string
}

func newReport(dir string, j *journal) (*Report, error) {
	result, err := analyse(j, func(run string) (*results.Record, error) { return results.ReadRun(filepath.Join(dir, run)) })
	if err != nil {
		return nil, err
	}
	return &Report{result, dir}, nil
}

// Reader works out the result again from the runs in a folder.
var Reader = experiment.Reader{Holds: experiment.HoldsFile(journalFile), Read: read}

func read(dir string) (experiment.Report, error) {
	j, err := readJournal(dir)
	if err != nil {
		return nil, err
	}
	if j.begun() == 0 {
		return nil, app.Usagef("the sweep in %s has no complete run: repeat its command with --out %[1]s", dir)
	}
	found, err := newReport(dir, j)
	if err != nil {
		return nil, app.Usage(err)
	}
	return found, nil
}

// Formats lists the formats of a sweep.
var Formats = new(Report).Output().Formats()

// Output implements experiment.Report.
func (r *Report) Output() output.Report {
	out := experiment.Output(r, r.Folder, tables.SheetName, bycommand.IterationsName, bycommand.OutcomesName)
	operations := func(w io.Writer) error { return r.operationsCSV(w) }
	out.Exports = append(out.Exports, output.Export{Format: report.FormatOps, Write: operations})
	return out
}

// JSON implements experiment.Content.
func (r *Result) JSON() any {
	whole := *r
	whole.Notices = r.allNotices()
	return &whole
}

// CSV implements experiment.Content. It has a line for each point.
func (r *Result) CSV(w io.Writer) error {
	return output.WriteFields(w, lists.Map(r.points(), r.csvRow))
}

func (r *Result) csvRow(p Point) []human.Field {
	row := human.Text("system", p.curve.System)
	for i, s := range r.Varied {
		row = row.With(s.Name, r.valuesOf(&p)[i])
	}
	row = row.With("product", p.Product).With("runs", len(p.Runs)).With("verdict", p.Verdict).With("limited_by", p.LimitedBy)
	for _, m := range r.metrics() {
		row.Fields = append(row.Fields, p.estimate(m.Name).fields(m.Name)...)
	}
	row.Fields = slices.Concat(row.Fields, p.Step.fields("step"), p.Efficiency.fields("efficiency"), p.Against.fields("against"))
	var others []human.Field
	for _, m := range allMetrics() {
		if !slices.Contains([]string{throughput, p50, p99, skew}, m.Name) {
			others = append(others, human.Field{Name: m.Column(), Value: numberCell(p.estimate(m.Name).number()), Bound: p.figure(m.Name).Bound()})
		}
	}
	row = row.With("bounds", tables.BoundsOf(slices.Concat(row.Fields, others))).
		With("migration_median_of", tables.If(p.MedianOfMoves > 0, p.MedianOfMoves)).
		With("slot_skew", numberCell(p.estimate(skew).number())).With("ceiling", numberCell(p.Ceiling)).
		With("ceiling_efficiency", numberCell(p.CeilingEfficiency)).With("stopped_by", p.curve.StoppedBy)
	notVaried := func(f human.Field) bool {
		return !slices.ContainsFunc(r.Varied, func(s Setting) bool { return s.Name == f.Name })
	}
	appended := len(others) - len(assess.Appended())
	last := tables.Pick(tables.LoadColumns, slices.Concat(sent.Fields(p.load()), tables.JobsFields(p.runs), others[appended:]))
	return slices.Concat(row.Fields, others[:appended], lists.Where(last, notVaried))
}

// summaryColumns holds the columns of csv-summary. Only append.
const summaryColumns = `time target product version name workload setting setting_value second_setting second_value throughput_ops_per_s
	throughput_low_ops_per_s throughput_high_ops_per_s p50_us p99_us p99_low_us p99_high_us metric unit value step_ratio change_ratio limited_by
	verdict notices skew_ratio bounds connections migration_s p99_outside_us efficiency_ratio server_cpus migration_median_of
	migration_bytes_per_s redirects_moved redirects_ask redirects_tryagain ceiling_ops_per_s ceiling_efficiency_ratio stopped_by
	seeds errors_share hit_share cpu_per_op_us memory_bytes pause_ms p50_outside_us p99_during_us max_during_us downtime_s lost_writes
	throughput_outside_ops_per_s throughput_during_ops_per_s skew_after_ratio thread_skew_ratio ops_per_cpu_s p99_delivery_us p99_undisturbed_us
	mean_us p999_us ` + tables.LoadColumns

// columnBeforeThird is the column that those of the third setting follow, so that no new metric moves them.
const columnBeforeThird = "memory_used_bytes"

// summaryRow returns the row of a point in csv-summary.
func (r *Result) summaryRow(p *Point) []human.Field {
	throughputLow, throughputHigh := tables.Bounds(p.Figures[throughput].Interval)
	p99Low, p99High := tables.Bounds(p.Figures[p99].Interval)
	sample := cmp.Or(p.sample, &results.Record{})
	row := tables.SystemCell("", r.Started, p.target, p.Product, tables.Build(sample.Target, sample.Environment)).With("name", p.curve.System).With("workload", r.Workload).
		With("metric", r.Metric).With("unit", gate.UnitName(r.metric.Unit)).
		With("throughput_low_ops_per_s", throughputLow).With("throughput_high_ops_per_s", throughputHigh).
		With("p99_low_us", p99Low).With("p99_high_us", p99High).With("limited_by", p.LimitedBy).With("verdict", p.Verdict).
		With("step_ratio", p.Step.number()).With("change_ratio", p.Against.number()).With("efficiency_ratio", p.Efficiency.number()).
		With("connections", tables.If(p.Connections > 0, p.Connections)).With("migration_median_of", tables.If(p.MedianOfMoves > 0, p.MedianOfMoves)).
		With("ceiling_ops_per_s", p.Ceiling).With("ceiling_efficiency_ratio", p.CeilingEfficiency).With("stopped_by", p.curve.StoppedBy).
		With("seeds", tables.If(p.Seeds > 0, p.Seeds)).With("errors_share", p.estimate(errorShare).number())
	row.Fields = append(row.Fields, r.settingFields(p)...)
	row = tables.WithFigures(tables.WithNotices(row, r.allNotices()), p.figure, migrated(*p))
	row.Fields = slices.Concat(row.Fields, sent.Fields(p.load()), tables.JobsFields(p.runs))
	primary := human.Field{Name: "value", Value: p.estimate(r.Metric).number(), Bound: p.figure(r.Metric).Bound()}
	selected := tables.Select(summaryColumns, append(row.Fields, primary))
	at := slices.IndexFunc(selected, func(f human.Field) bool { return f.Name == columnBeforeThird })
	return slices.Insert(selected, at+1, *human.FieldNamed(row.Fields, "third_setting"), *human.FieldNamed(row.Fields, "third_value"))
}

// settingFields returns the name and the value of each setting. They are empty for one that the sweep lacks.
func (r *Result) settingFields(p *Point) []human.Field {
	var names [MaxSettings]string
	copy(names[:], r.settingNames())
	return human.Text("setting", names[0]).With("setting_value", p.Value).
		With("second_setting", names[1]).With("second_value", p.curve.Second).
		With("third_setting", names[2]).With("third_value", p.curve.Third).Fields
}

// estimate returns a metric of a point, or nil.
func (p *Point) estimate(metric string) *Estimate {
	return tables.If(p.figure(metric).Known, p.Figures[metric])
}

// fields returns the value and the ends of the interval, with all their digits.
func (e *Estimate) fields(name string) []human.Field {
	known := cmp.Or(e, &Estimate{})
	low, high := tables.Bounds(known.Interval)
	return []human.Field{
		{Name: name, Value: numberCell(e.number()), Bound: known.assessed.Bound()},
		{Name: name + "_low", Value: numberCell(low)}, {Name: name + "_high", Value: numberCell(high)},
	}
}

func (e *Estimate) number() *float64 {
	if e == nil {
		return nil
	}
	return &e.Value
}

func numberCell(value *float64) string {
	if value == nil {
		return ""
	}
	return strconv.FormatFloat(*value, 'f', -1, 64)
}
