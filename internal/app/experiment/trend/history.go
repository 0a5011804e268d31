// Package trend follows the metrics of stored runs over time. It sorts the runs into
// series, one for each workload and system, and each series into batches, such as the
// runs of one night. It finds where the metrics of the batches changed, says what else
// changed in the records there, and applies gates to the newest batches.
//
// Each metric is judged by its own evidence (assess.Figure.Doubt), so a noisy night may
// lose its latencies and keep its memory.
//
// The runs' folders are its only database. It sends no load and changes no run.
package trend

import (
	"math"
	"slices"
	"time"

	"slotbench/internal/app/experiment/trend/changes"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// Schema is the version of the JSON of a History.
const Schema = 1

// History is all that trend has found. docs/reference/record-format.md describes its JSON.
type History struct {
	Schema int           `json:"schema"`
	Series []Series      `json:"lines"` // the series with the newest run comes first
	Gates  []gate.Result `json:"gates"`
	// Unfit is true if a gate did not pass, and its runs are not VALID or unreadable.
	Unfit      bool         `json:"unfit"`
	Unreadable []Unreadable `json:"unreadable"`
	Notices    notice.List  `json:"notices"`

	dir string // in which the history is kept, or ""
}

// Series is the runs of one workload against one system, on one kind of machine.
type Series struct {
	Name    string          `json:"name"`
	System  string          `json:"system"` // of the newest run
	Machine string          `json:"machine"`
	Current bool            `json:"current"` // false: its runs have stopped
	Probed  bool            `json:"probed"`  // its runs chose their rates themselves
	Runs    []Run           `json:"runs"`    // the oldest first
	Metrics []MetricHistory `json:"series"`
	Changes []Change        `json:"changes"`

	Batches  []Batch    `json:"batches"`  // the oldest first
	Outliers []Outliers `json:"outliers"` // those that recur
	// ChosenRate is the achieved rate of the newest run, if loadgen chose it.
	ChosenRate *float64 `json:"chosen_rate_per_sec,omitempty"`

	records    []*results.Record // of Runs
	assessed   assess.Runs
	errorGates []compare.Gate // decide about failed requests
}

// Run is a run of a series.
type Run struct {
	Path    string            `json:"path"`
	Started time.Time         `json:"started"`
	Verdict string            `json:"verdict"` // or "partial"
	Version string            `json:"version"` // of the server
	Labels  map[string]string `json:"labels,omitempty"`
	Target  string            `json:"target,omitempty"`
	Product string            `json:"product,omitempty"`
	Tool    string            `json:"tool,omitempty"`  // slotbench's version
	Build   string            `json:"build,omitempty"` // the built-in server's own version
}

// Change is a step or a drift of one metric. Its positions are indexes of Series.Runs.
type Change struct {
	Metric string `json:"metric"`
	Drift  bool   `json:"drift"`
	Worse  bool   `json:"worse"`
	From   int    `json:"from"` // the last run at the old baseline
	To     int    `json:"to"`   // the first run at the new baseline
	// The change may also lie elsewhere between the runs Earliest and Latest.
	Earliest int           `json:"earliest"`
	Latest   int           `json:"latest"`
	Before   float64       `json:"before"`
	After    float64       `json:"after"`
	Size     float64       `json:"size"`     // 0.18: a rise by 18 %
	Interval gate.Interval `json:"interval"` // of Size
	With     []Fact        `json:"with"`     // what else changed in the records
}

// Options holds the choices of the user.
type Options struct {
	Metrics []*assess.Metric // nil: defaultMetrics
	Gates   []compare.Gate
}

// defaultMetrics lists the metrics that are followed if the runs have them. Every
// further one makes a change in the others a little harder to prove.
var defaultMetrics = []string{
	"p99", "throughput", "capacity", "p50", "p99.9", "delivery.p99", "iteration.p99", "iteration.cpu", "cpu", "memory", "hits", "migration", "pause",
}

// Analyse returns the history of at least one run.
func Analyse(stored Stored, o Options) *History {
	h := &History{Schema: Schema, Series: sortIntoSeries(stored.Runs), Unreadable: append([]Unreadable{}, stored.Unreadable...)}
	newest := h.Series[0].newest().Started
	for i := range h.Series {
		series := &h.Series[i]
		series.Current = !series.stoppedAt(newest)
		series.assessUnder(o.Gates)
		series.follow(o.metrics(series.records))
	}
	h.judge(o.Gates)
	h.sumUp()
	return h
}

// metrics returns the metrics to follow in these runs, including those of gates.
func (o Options) metrics(records []*results.Record) (all []*assess.Metric) {
	wanted := slices.Clone(o.Metrics)
	if wanted == nil {
		wanted = lists.Map(defaultMetrics, metricNamed)
		wanted = slices.DeleteFunc(wanted, func(m *assess.Metric) bool { return !m.ShownFor(records) })
	}
	for _, g := range o.Gates {
		if g.Relative && hasPart(records, g) {
			wanted = append(wanted, g.Metric)
		}
	}
	for _, m := range wanted {
		if !slices.ContainsFunc(all, func(other *assess.Metric) bool { return other.Name == m.Name }) {
			all = append(all, m)
		}
	}
	return all
}

// metricNamed returns a metric. One that this program does not know has only its name.
func metricNamed(name string) *assess.Metric {
	if m, err := compare.MetricNamed(name); err == nil {
		return m
	}
	return &assess.Metric{Name: name, Title: name}
}

func (s *Series) newest() Run { return s.Runs[len(s.Runs)-1] }

// follow adds the histories of metrics, with their changes and outliers.
func (s *Series) follow(metrics []*assess.Metric) {
	s.Metrics = []MetricHistory{}
	s.Changes = []Change{}
	s.Outliers = []Outliers{}
	for _, m := range metrics {
		s.Metrics = append(s.Metrics, s.metricHistory(m))
	}
	facts := newFacts(s.records, len(s.Batches))
	medians := lists.Map(s.Metrics, func(mh MetricHistory) []float64 { return lists.Map(s.Batches, mh.median) })
	for i, fit := range changes.Find(medians) {
		mh := &s.Metrics[i]
		mh.Spread = fit.Spread
		for b, baseline := range fit.Baseline {
			for _, run := range mh.usableRuns(s.Batches[b]) {
				mh.Baselines[run] = tables.If(!math.IsNaN(baseline), baseline)
			}
		}
		for _, c := range fit.Changes {
			earliest, latest := s.Batches[c.Earliest].Last, s.Batches[c.Latest].First
			s.Changes = append(s.Changes, Change{
				Metric: mh.Metric, Drift: c.Drift, Worse: (c.After > c.Before) != mh.Higher,
				From: s.Batches[c.From].Last, To: s.Batches[c.To].First, Earliest: earliest, Latest: latest,
				Before: c.Before, After: c.After, Size: c.After/c.Before - 1,
				Interval: gate.Interval{Low: c.Low - 1, High: c.High - 1},
				With:     facts.changedBetween(earliest, latest),
			})
		}
		if outliers, found := s.recurringOutliers(*mh); found {
			s.Outliers = append(s.Outliers, outliers)
		}
	}
}
