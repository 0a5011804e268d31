package versus

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// Report holds a comparison.
type Report struct {
	Comparison *compare.Comparison // nil if there are no runs, or they cannot be compared
	Sides      []compare.Side
	Subjects   map[string]Subject // as in Part
	Folder     string             // "" if the runs are not those of one experiment
	Failed     error              // why the runs could not be compared, or the comparison not be kept

	// These are known only to the experiment that made the runs.
	Partial int   // number of runs that are partial or have errors
	Unsent  int64 // the sum of compare.UnacceptedUnsent over all runs
}

// Formats lists the formats of a comparison.
var Formats = report.ComparisonOutput(nil, nil, "").Formats()

// Output implements experiment.Report. Without a comparison it is empty.
func (r *Report) Output() output.Report {
	if r.Comparison == nil {
		return output.Report{}
	}
	return report.ComparisonOutput(r.Comparison, r.Sides, r.Folder)
}

// Rows returns the rows of the main table for CSV. Without a comparison there are none.
func (r *Report) Rows() []tables.Row {
	if r.Comparison == nil {
		return nil
	}
	return report.ComparisonRows(r.Comparison)
}

// WriteSummary writes the answer and the main figures, which fit one screen.
func (r *Report) WriteSummary(w io.Writer, o report.Options) error {
	o.Path = r.Folder
	o.Page = rundir.Page(r.Folder, r.Output().Name+".html")
	return report.ComparisonSummary(w, r.Comparison, o)
}

// conclude compares the finished runs, and stores the result.
func (s *series) conclude() *Report {
	found := &Report{Sides: explainMissing(s.sides), Subjects: s.order.Subjects, Folder: s.runner.Folder, Partial: s.partial}
	if !s.hasRuns() {
		return found
	}
	for _, side := range s.sides {
		found.Unsent += lists.SumOf(side.Runs, func(run compare.Run) int64 { return compare.UnacceptedUnsent(s.Gates, run.Record) })
	}
	c, err := compare.Compare(found.Sides, compare.Options{Primary: s.Primary, Gates: s.Gates})
	if err != nil {
		found.Failed = fmt.Errorf("the runs are in %s, but cannot be compared: %w", s.runner.Folder, err)
		return found
	}
	if len(c.Sides) == len(s.sides) { // otherwise they might judge the wrong system
		first := compare.Comparison{Sides: c.Sides[:1]}
		c.Gates = append(first.Judge(s.gatesOfFirst()), c.Judge(s.Gates)...)
	}
	found.Comparison = c
	found.Failed = keepComparison(s.runner.Path(labelled(ComparisonFile, s.order.label)), c)
	return found
}

// ComparisonFile is the file in a comparison's folder that holds the output of --format json.
const ComparisonFile = "comparison.json"

func keepComparison(path string, c *compare.Comparison) error {
	var text bytes.Buffer
	if err := report.Comparison(&text, output.JSON, c, report.Options{}); err != nil {
		return err
	}
	return results.WriteFile(path, text.Bytes())
}

// Reader compares the runs in a folder again, by the primary metric of the stored
// comparison and with the results of its gates.
var Reader = experiment.Reader{Holds: experiment.HoldsFile(OrderFile), Read: read}

func read(dir string) (experiment.Report, error) {
	found, err := ReadPart(dir, "", nil)
	if err != nil {
		return nil, err
	}
	if found.Failed != nil {
		return nil, app.Usage(found.Failed)
	}
	return found, nil
}

// HoldsPart reports whether a folder has the Part with a label.
func HoldsPart(dir, label string) bool {
	return rundir.IsFile(filepath.Join(dir, labelled(OrderFile, label)))
}

// ReadPart is Reader.Read for the Part with a label. primary applies if no comparison was stored.
func ReadPart(dir, label string, primary *assess.Metric) (*Report, error) {
	found, err := readOrder(dir, label)
	if err != nil {
		return nil, err
	}
	options := compare.Options{Primary: primary}
	stored := compare.Comparison{Gates: []gate.Result{}}
	if path := filepath.Join(dir, labelled(ComparisonFile, label)); rundir.IsFile(path) { // a comparison that was killed has none
		if err := rundir.ReadJSON(path, &stored); err != nil {
			return nil, err
		}
		if options.Primary, err = compare.MetricNamed(stored.Primary); err != nil {
			return nil, app.Usagef("%s: %w", path, err)
		}
	}
	// They may have accepted errors. One that this release cannot parse only has its stored outcome.
	options.Gates, _ = compare.ParseGates(lists.Map(stored.Gates, func(g gate.Result) string { return g.Gate }))
	found.Sides = explainMissing(found.Sides)
	if found.Comparison, found.Failed = compare.Compare(found.Sides, options); found.Failed == nil {
		found.Comparison.Gates = stored.Gates
	}
	return found, nil
}
