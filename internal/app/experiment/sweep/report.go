package sweep

import (
	"cmp"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/bycommand"
	"slotbench/results/heads"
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

// mainRow returns the row of a point in CSV.
func (r *Result) mainRow(p Point) tables.Row {
	throughputLow, throughputHigh := tables.Bounds(p.Figures[throughput].Interval)
	p99Low, p99High := tables.Bounds(p.Figures[p99].Interval)
	sample := cmp.Or(p.sample, &results.Record{})
	row := tables.SystemCell("", r.Started, p.target, p.Product, tables.Build(sample.Target, sample.Environment)).
		With("kind", "sweep").With("name", p.curve.System).With("workload", r.Workload).
		With("runs", len(p.Runs)).With("failure", p.Failure).With("footnotes", r.footnoteCodes(&p)).
		With("metric", r.Metric).With("unit", gate.UnitName(r.metric.Unit)).
		With("throughput_low_ops_per_s", throughputLow).With("throughput_high_ops_per_s", throughputHigh).
		With("p99_low_us", p99Low).With("p99_high_us", p99High).With("limited_by", p.LimitedBy).With("verdict", p.Verdict).
		With("step_ratio", p.Step.number()).With("change_ratio", p.Against.number()).With("efficiency_ratio", p.Efficiency.number()).
		With("connections", tables.If(p.Connections > 0, p.Connections)).With("migration_median_of", tables.If(p.MedianOfMoves > 0, p.MedianOfMoves)).
		With("ceiling_ops_per_s", p.Ceiling).With("ceiling_efficiency_ratio", p.CeilingEfficiency).With("stopped_by", p.curve.StoppedBy).
		With("seeds", tables.If(p.Seeds > 0, p.Seeds))
	row = tables.WithNotices(row, r.allNotices())
	primary := human.Field{Name: "value", Value: p.estimate(r.Metric).number(), Bound: p.figure(r.Metric).Bound()}
	fields := slices.Concat(row.Fields, r.settingFields(&p), tables.MetricFields(p.figure, migrated(p)),
		sent.Fields(p.load()), p.runsFields(), []human.Field{primary})
	for _, metric := range r.columns() { // those of a command or an outcome are not among all metrics
		if f := p.figure(metric); f.Known {
			fields = append(fields, tables.FigureField(f))
		}
	}
	heading := r.Varied[0].at(p.Value)
	if len(r.Curves) > 1 {
		heading = p.curve.Name + ", " + heading
	}
	return tables.Row{Fields: fields, Heading: heading, Shown: human.Text("verdict", cmp.Or(p.Verdict, "no result")).Fields}
}

// runsFields returns the columns that a point has in common with a single run.
func (p *Point) runsFields() []human.Field {
	if p.Counts == nil {
		return nil
	}
	counts := *p.Counts
	row := human.Text("system", heads.OfRuns(p.runs[:1])[0].Whole()).
		With("target_rate_ops_per_s", tables.If(counts.RatePerSec > 0, counts.RatePerSec))
	return slices.Concat(row.Fields, tables.SetupFields(p.runs[0]), tables.RunsFields(p.runs, counts))
}

// footnoteCodes returns the footnotes that a point has in the report's tables, as COLUMN:CODE.
func (r *Result) footnoteCodes(p *Point) string {
	var codes []string
	add := func(column, doubt string) {
		if code := column + ":" + doubt; doubt != "" && !slices.Contains(codes, code) {
			codes = append(codes, code)
		}
	}
	shown := r.columns()
	for _, metric := range slices.Concat(shown, assess.Published) {
		f, doubt := p.inCell(metric, metric == r.Metric)
		if doubt == "" && !slices.Contains(shown, metric) && p.hasTooFew(metric) {
			doubt = tables.FewSamples
		}
		if f.Known {
			add(assess.Named(f.Metric).Column(), doubt)
		}
	}
	if r.scales() {
		add("efficiency_ratio", p.doubt)
	}
	return strings.Join(codes, " ")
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

func (e *Estimate) number() *float64 {
	if e == nil {
		return nil
	}
	return &e.Value
}
