package sweep

import (
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/text/output"
	"slotbench/results"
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

// Output implements experiment.Report.
func (r *Report) Output() output.Report { return experiment.Output(r, r.Folder, tables.SheetName) }

// JSON implements experiment.Content.
func (r *Result) JSON() any {
	whole := *r
	whole.Notices = r.allNotices()
	return &whole
}

// CSV implements experiment.Content. It has a line for each point.
func (r *Result) CSV(w io.Writer) error {
	head := []string{"system"}
	for _, s := range r.Varied {
		head = append(head, s.Name)
	}
	head = append(head, "product", "runs", "verdict", "limited_by")
	for _, m := range r.metrics() {
		head = append(head, m.Name, m.Name+"_low", m.Name+"_high")
	}
	for _, name := range []string{"step", "efficiency", "against"} {
		head = append(head, name, name+"_low", name+"_high")
	}
	rows := [][]string{append(head, "bounds", "migration_median_of", "slot_skew", "ceiling", "ceiling_efficiency", "stopped_by")}
	for _, c := range r.Curves {
		for _, p := range c.Points {
			texts := slices.Concat([]string{c.System, p.Value, c.Second}[:1+len(r.Varied)], []string{p.Product})
			row := append(texts, strconv.Itoa(len(p.Runs)), p.Verdict, p.LimitedBy)
			var bounds []string
			for _, m := range r.metrics() {
				row = append(row, p.figure(m.Name).cells()...)
				bounds = p.appendBound(bounds, m.Name, m.Name)
			}
			row = slices.Concat(row, p.Step.cells(), p.Efficiency.cells(), p.Against.cells(), []string{strings.Join(bounds, " "), ""})
			if p.MedianOfMoves > 0 {
				row[len(row)-1] = strconv.Itoa(p.MedianOfMoves)
			}
			rows = append(rows, append(row, numberCell(p.figure(skew).number()), numberCell(p.Ceiling), numberCell(p.CeilingEfficiency), c.StoppedBy))
		}
	}
	return output.WriteCSV(w, rows)
}

// figure returns a metric of a point, or nil.
func (p *Point) figure(metric string) *Estimate {
	if e, ok := p.Figures[metric]; ok {
		return &e
	}
	return nil
}

// cells returns the value and the ends of the interval, or "" for what is missing.
func (e *Estimate) cells() []string {
	if e == nil || e.Interval == nil {
		return []string{numberCell(e.number()), "", ""}
	}
	return []string{numberCell(&e.Value), numberCell(&e.Interval.Low), numberCell(&e.Interval.High)}
}

func numberCell(value *float64) string {
	if value == nil {
		return ""
	}
	return strconv.FormatFloat(*value, 'f', -1, 64)
}
