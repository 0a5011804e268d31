package capacity

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/app/experiment/capacity/search"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/heads"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// drawnMetrics are drawn beside those of the objective.
var drawnMetrics = []string{"p50", "p99", "p99.9"}

// leastSamples is the number of requests below which a percentile is only the maximum.
var leastSamples = map[string]int64{"p99": 100, "p99.9": 1000, "p99.99": 10_000}

// curve holds the trials of a system, either idle or while slots migrate.
type curve struct {
	name    string // "" if it is the only one
	system  string
	finding *results.CapacityFinding
	trials  []results.CapacityTrial // by rate
	shape   plot.Shape

	iterationShare float64 // as in results.Capacity
}

func (s *Record) name() string { return cmp.Or(s.System, s.Config.Target, "the system") }

// names returns the name of each system for people, as the reports of runs have it.
func (r *Report) names() []string {
	typed := lists.Map(r.Systems, func(s Record) string { return s.name() })
	return lists.Map(heads.OfSides(typed, r.asRuns()), heads.Head.String)
}

// Document implements experiment.Content.
func (r *Report) Document() *human.Document { return r.document(output.View{}) }

func (r *Report) document(view output.View) *human.Document {
	first, names := r.Systems[0], r.names()
	objectives, _, _ := search.ParseObjectives(first.Objective) // a record without one gets no line for it
	limited := lists.Map(objectives, func(o search.Objective) string { return o.Metric })
	all := slices.Concat(drawnMetrics, limited)
	slices.Sort(all)
	curves := r.curves()
	chart := latencyChart("latency against load", curves, slices.Compact(all), objectives, view)

	doc := &human.Document{Title: fmt.Sprintf("%s, workload %s, capacity for %s", human.Enumerate(names, "and"), first.Name, first.Objective)}
	var charts, more human.Section
	switch {
	case len(curves) == 1:
		charts.Charts = []human.Chart{chart}
	case len(curves) > 1 && len(limited) > 0: // all their lines together would crowd a terminal
		charts.Charts = []human.Chart{latencyChart(limited[0]+" against load", curves, limited[:1], objectives[:1], view)}
		more = human.Section{Only: human.OffTerminal, Title: "All percentiles", Charts: []human.Chart{chart}}
	case len(curves) > 1: // the SLO limits only outcomes
		charts.Charts = []human.Chart{latencyChart("p99 against load", curves, []string{"p99"}, nil, view)}
	}
	judged, notices := r.verdict()
	if partial := r.Partial(); partial != "" { // the verdict covers only what was measured
		judged.Lead = append(judged.Lead, human.Line{Text: "PARTIAL: " + partial, Tone: human.Bad})
		notices = slices.DeleteFunc(notices, func(n notice.Notice) bool { return n.Code == searchPartial.Code })
	}
	answer := r.answer(slices.Compact(limited), view)
	answer.Gap = len(judged.Lead) > 1
	doc.Sections = []human.Section{r.conditionsSection(), judged, answer, charts, more}
	doc.Sections = append(doc.Sections, tables.MainTable(r.mainRows())...)
	var replayed []tables.Replayed
	var methods []human.Section
	for i, s := range r.Systems {
		replayed = append(replayed, tables.Replayed{System: names[i], Departures: s.Departures})
		methods = append(methods, methodSection(s.Capacity))
		if r.several {
			methods[i].Title = names[i] + ": " + methods[i].Title
		}
	}
	doc.Sections = slices.Concat(doc.Sections, tables.Departures(true, replayed...), methods, []human.Section{pointsSection(curves, r.outcomeMetrics())})
	doc.Origin = originOf(first.Capacity)
	doc.Origin.Subject = tables.Distinct(names)
	if view.Medium == human.OnPage { // the title right above has them
		doc.Origin.Subject = ""
	}
	doc.Commands = tables.Commands(r.asRuns()...)
	doc.Notices = notices
	return doc
}

// loadgenDecided reports whether the load generator was late in half of the failed trials or more.
// If an outcome has set the capacity, the trials that overloaded it have decided nothing.
func (s *Record) loadgenDecided() bool {
	if s.Idle.LimitedBy == results.LimitedByOutcomes {
		return false
	}
	failed := slices.DeleteFunc(slices.Clone(s.Trials), func(t results.CapacityTrial) bool { return t.Passed })
	prompt := slices.DeleteFunc(slices.Clone(failed), func(t results.CapacityTrial) bool { return t.ClientBehind })
	return len(failed) > 0 && 2*len(prompt) <= len(failed)
}

// roundTripText gives the round trip by which no rate meets the objective.
func (s *Record) roundTripText() string {
	if strings.Contains(s.Objective, "iteration.") {
		return human.Micros(s.RoundTripUS) + ", and an iteration needs several"
	}
	return human.Micros(s.RoundTripUS)
}

// curves returns the curves that have trials. A record without trials for its
// curve gives those of its searches, as dots.
func (r *Report) curves() (all []curve) {
	names := r.names()
	for i, s := range r.Systems {
		for _, finding := range []*results.CapacityFinding{&s.Idle, s.During} {
			during := finding == s.During
			other := func(t results.CapacityTrial) bool { return t.During != during }
			c := curve{system: s.name(), finding: finding, iterationShare: s.IterationShare, trials: slices.DeleteFunc(slices.Clone(s.Curve), other)}
			if len(c.trials) == 0 {
				c.trials = slices.DeleteFunc(slices.Clone(s.Trials), other)
				c.shape = plot.Dots
			}
			slices.SortFunc(c.trials, func(a, b results.CapacityTrial) int { return cmp.Compare(a.RatePerSec, b.RatePerSec) })
			switch {
			case r.several && during:
				c.name = names[i] + ", migrating"
			case r.several:
				c.name = names[i]
			case during:
				c.name = "migrating"
			case s.During != nil:
				c.name = "no migration"
			}
			if finding != nil && len(c.trials) > 0 {
				all = append(all, c)
			}
		}
	}
	return all
}

// metricOf returns a metric of a trial in microseconds, or NaN if it has too few requests.
func metricOf(t results.CapacityTrial, metric string) float64 {
	o := search.Objective{Metric: metric}
	if o.Times(t).Count < max(1, leastSamples[strings.TrimPrefix(metric, "iteration.")]) {
		return math.NaN()
	}
	return o.Of(o.Times(t))
}

func lengthOf(t results.CapacityTrial) string {
	if t.Hold {
		return "long"
	}
	return "short"
}

func latencyChart(title string, curves []curve, metrics []string, objectives []search.Objective, view output.View) plot.Curves {
	chart := plot.Curves{
		Title: title, Description: "Latency by the target rate, with the SLO and the highest rate that meets it.",
		X:     plot.Axis{Label: "target rate (ops/s)", Origin: true, Format: plot.Count},
		Y:     plot.Axis{Label: "latency", Log: true, Format: plot.Micros},
		Doubt: "loadgen late, or noise", Rows: 11,
	}
	for _, o := range objectives {
		chart.Limits = append(chart.Limits, plot.Rule{At: float64(o.Limit) / 1e3, Name: o.String()})
	}
	for _, c := range curves {
		for _, metric := range metrics {
			line := plot.Line{Name: metric, Family: c.name, Shape: c.shape, Kind: metric}
			if c.name != "" {
				line.Name = c.name + " " + metric
			}
			if len(metrics) == 1 {
				line.Kind = c.name
			}
			for _, t := range c.trials {
				micros := metricOf(t, metric)
				line.Points = append(line.Points, plot.Point{
					X: t.RatePerSec, Y: micros, Doubtful: t.ClientBehind || t.Disturbed != "",
					Note: fmt.Sprintf("%s: %s at %s, %s trial", line.Name, human.Micros(micros), human.Rate(t.RatePerSec), lengthOf(t)),
				})
			}
			chart.Lines = append(chart.Lines, line)
		}
		if rate := c.finding.PerSec; rate > 0 {
			name := cmp.Or(c.name, "capacity")
			if view.Medium != human.OnTerminal || len(curves) > 1 { // a picture may stand alone, and a terminal draws all rules alike
				name += " " + human.Rate(rate)
			}
			chart.Marks = append(chart.Marks, plot.Rule{At: rate, Name: name, Family: c.name})
		}
	}
	return chart
}

// pointsSection lists what the charts draw, and the shares of some outcomes.
func pointsSection(curves []curve, outcomes []string) human.Section {
	heads := slices.Concat([]string{"", "target rate"}, drawnMetrics, []string{"SLO", "trial", "iteration p99", "iterations"})
	t := human.NewTable(append(heads, lists.Map(outcomes, outcomeName)...)...).Texts(2+len(drawnMetrics), 3+len(drawnMetrics))
	for _, c := range curves {
		for _, trial := range c.trials {
			row := []human.Cell{
				human.Shown(c.name).With("name", c.system).With("migrating", trial.During),
				human.Value("target_rate_ops_per_s", trial.RatePerSec, human.Rate),
			}
			for _, metric := range drawnMetrics {
				micros := metricOf(trial, metric)
				cell := human.Shown(report.LatencyText(trial.Response, micros)).With(assess.Named(metric).Column(), micros)
				row = append(row, tables.CellsIf(!math.IsNaN(micros), cell)...)
			}
			row = append(row, human.Shown(cmp.Or(trial.Why, "met")).With("passed", trial.Passed).With("why", trial.Why))
			row = append(row, human.Shown(lengthOf(trial)).With("hold", trial.Hold))
			iterations := human.Shown("")
			if micros := metricOf(trial, "iteration.p99"); !math.IsNaN(micros) {
				iterations = human.Shown(report.LatencyText(*trial.Iterations, micros)).With("iteration_p99_us", micros)
			}
			rate := human.Shown("")
			if c.iterationShare > 0 {
				rate = human.Value("target_rate_iterations_per_s", c.iterationShare*trial.RatePerSec, human.Rate)
			}
			shares := lists.Map(outcomes, func(metric string) human.Cell { return outcomeCell(trial, metric) })
			t.Put(slices.Concat(row, []human.Cell{iterations, rate}, shares)...)
		}
	}
	return human.Section{Only: human.OffTerminal, Title: "The points of the curves", Table: t.Named("points").WithoutEmpty(),
		Notes: human.Say("Each point is one trial. A short one may miss a periodic stall, and near the capacity it may fall on either side.")}
}
