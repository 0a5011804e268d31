package trend

import (
	"encoding/json"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// The formats of github-action-benchmark, named as its input "tool" names them. It
// takes one file for each direction of better.
const (
	FormatSmaller = "customSmallerIsBetter"
	FormatBigger  = "customBiggerIsBetter"
)

// Formats lists the formats in which a history can be written.
var Formats = new(History).Output().Formats()

// file is the name of a history in its folder.
const file = "trend.json"

// Reader reads a history that Keep has stored.
var Reader = experiment.Reader{Holds: experiment.HoldsFile(file), Read: readKept}

// Keep stores the history in a folder, with its page and its other report files.
func (h *History) Keep(dir string) error {
	h.dir = dir
	return errors.Join(rundir.WriteJSON(filepath.Join(dir, file), h), experiment.Publish(dir, h))
}

// CheckFolder returns an error if Keep would replace the report of something else.
func CheckFolder(dir string) error {
	for _, name := range []string{results.RunFile, report.FileHTML, report.FileCSV} {
		if rundir.IsFile(filepath.Join(dir, name)) && !Reader.Holds(dir) {
			return app.Usagef("--out %s holds another report (%s): choose another folder", dir, name)
		}
	}
	return nil
}

func readKept(dir string) (experiment.Report, error) {
	path := filepath.Join(dir, file)
	h := &History{dir: dir}
	if err := rundir.ReadJSON(path, h); err != nil {
		return nil, err
	}
	if h.Schema != Schema {
		return nil, app.Usagef("%s has schema %d, but this program reads %d: run loadgen trend again", path, h.Schema, Schema)
	}
	for i := range h.Series {
		h.Series[i].fillOlderFormat()
	}
	if slices.ContainsFunc(h.Series, func(s Series) bool { return !s.consistent() }) {
		return nil, app.Usagef("%s is damaged: run loadgen trend again", path)
	}
	h.sumUp()
	return h, nil
}

// consistent reports whether the batches, metrics, changes and outliers of a series fit its runs.
func (s *Series) consistent() bool {
	n := len(s.Runs)
	for _, mh := range s.Metrics {
		if len(mh.Values) != n || len(mh.Baselines) != n || len(mh.LeftOut) != n {
			return false
		}
		for i, baseline := range mh.Baselines {
			if baseline != nil && mh.Values[i] == nil {
				return false
			}
		}
	}
	next := 0
	for _, b := range s.Batches {
		if b.First != next || b.Last < b.First || b.Last >= n {
			return false
		}
		next = b.Last + 1
	}
	for _, o := range s.Outliers {
		if !slices.IsSorted(slices.Concat([]int{0}, o.Runs, []int{n - 1})) {
			return false
		}
	}
	outside := func(c Change) bool { return !slices.IsSorted([]int{0, c.Earliest, c.From, c.To, c.Latest, n - 1}) }
	return n > 0 && next == n && !slices.ContainsFunc(s.Changes, outside)
}

// Output implements experiment.Report. A terminal gets fewer charts.
func (h *History) Output() output.Report {
	out := experiment.Output(h, h.dir, "metrics", "changes", gate.TableName)
	out.Document = func(view output.View) *human.Document {
		return experiment.Finish(h.document(view.Medium), view, h.dir)
	}
	benchmarks := func(format string) func(io.Writer) error {
		return func(w io.Writer) error { return json.NewEncoder(w).Encode(h.benchmarks(format)) }
	}
	out.Exports = append(out.Exports,
		output.Export{Format: "csv-runs", Write: h.runsCSV},
		output.Export{Format: FormatSmaller, Write: benchmarks(FormatSmaller)},
		output.Export{Format: FormatBigger, Write: benchmarks(FormatBigger)})
	return out
}

// Omissions returns what must be said next to a format: the series that have stopped, and
// the values that a list for github-action-benchmark lacks.
func (h *History) Omissions(format string) (texts []string) {
	if format == output.Table { // it begins with them
		return nil
	}
	for _, s := range h.Series[:min(len(h.Series), maxSeries)] {
		if !s.Current {
			texts = append(texts, s.Name+": "+s.stoppedText())
		}
	}
	if format == FormatSmaller || format == FormatBigger {
		_, omissions := h.lastNightsMetrics(format)
		texts = append(texts, omissions...)
	}
	return texts
}

// JSON implements experiment.Content.
func (h *History) JSON() any { return h }

// runsCSV writes a row for each metric of each run. A
// change appears in the row of the first run at the new baseline.
func (h *History) runsCSV(w io.Writer) error {
	rows := [][]string{strings.Fields(
		"line path started verdict version labels metric unit value level band_low band_high kind change change_low change_high with batch left_out outlier gate_outcome gates")}
	for _, s := range h.Series {
		_, gates := gate.Columns(gate.OfSide(h.Gates, s.Name))
		for i := range s.Runs {
			for _, mh := range s.Metrics {
				rows = append(rows, append(s.row(i, mh), gates...))
			}
		}
	}
	return output.WriteCSV(w, rows)
}

func (s *Series) row(i int, mh MetricHistory) []string {
	number := func(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }
	run := s.Runs[i]
	var value, baseline, low, high string
	if mh.Values[i] != nil {
		value = number(*mh.Values[i])
	}
	if at := mh.Baselines[i]; at != nil && mh.Spread > 0 {
		baseline = number(*at)
		low = number(*at / mh.Spread)
		high = number(*at * mh.Spread)
	}
	change := make([]string, 5)
	for _, c := range s.Changes {
		if c.Metric == mh.Metric && c.To == i {
			change = []string{"step", number(c.Size), number(c.Interval.Low), number(c.Interval.High), factsText(c.With, len(c.With))}
			if c.Drift {
				change[0] = "drift"
			}
		}
	}
	outlier := slices.ContainsFunc(s.Outliers, func(o Outliers) bool { return o.Metric == mh.Metric && slices.Contains(o.Runs, i) })
	return slices.Concat([]string{
		s.Name, run.Path, run.Started.Format(time.RFC3339), run.Verdict,
		run.Version, tables.Labels(run.Labels), mh.Metric, string(mh.Unit), value, baseline, low, high,
	}, change, []string{strconv.Itoa(s.batchOf(i)), mh.LeftOut[i], strconv.FormatBool(outlier)})
}
