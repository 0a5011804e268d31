package capacity

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/heads"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// originOf returns the origin of the report on a search.
func originOf(c *results.Capacity) human.Origin {
	return human.Origin{Subject: tables.Subject(c.Config.Target, tables.Product(c.Target)), Time: c.Started, Version: c.Environment.Tool}
}

// finding is the capacity under one condition.
type finding struct {
	*results.CapacityFinding
	name      string
	migrating bool
}

// condition returns what tells the capacity in a sentence from the usual one.
func (f finding) condition() string {
	if f.migrating {
		return " " + f.name
	}
	return ""
}

func findingsOf(c *results.Capacity) []finding {
	all := []finding{{&c.Idle, "no migration", false}}
	if c.During != nil {
		all = append(all, finding{c.During, "while slots migrate", true})
	}
	return all
}

// findingLabel returns the label of the row that has one of the findings of a search.
func findingLabel(c *results.Capacity, f *results.CapacityFinding) string {
	if c.During == nil {
		return "capacity"
	}
	return lists.Find(findingsOf(c), func(own *finding) bool { return own.CapacityFinding == f }).name
}

// mainRows returns the rows of CSV: one for each finding of each system.
func (r *Report) mainRows() (rows []tables.Row) {
	for i, name := range r.names() {
		for _, f := range findingsOf(r.Systems[i].Capacity) {
			rows = append(rows, tables.Row{Heading: name + f.condition(), Fields: r.Systems[i].fields(f)})
		}
	}
	return rows
}

// fields returns the columns of a finding.
func (s *Record) fields(f finding) []human.Field {
	c := s.Capacity
	row := tables.SystemCell("", c.Started, c.Config.Target, tables.Product(c.Target), tables.Build(c.Target, c.Environment)).
		With("kind", "capacity").With("name", s.name()).With("workload", c.Name).
		With("connections", c.Config.Connections).With("pipeline", c.Config.Pipeline).
		With("slo", c.Objective).With("migrating", f.migrating).With("searches", len(f.Searches)).
		With("peak_ops_per_s", tables.If(c.ProbePerSec > 0, peakOf(c))).With("limited_by", f.LimitedBy)
	if len(f.Searches) > 0 {
		row = row.With("capacity_ops_per_s", f.PerSec).
			With("capacity_low_ops_per_s", f.Low).With("capacity_high_ops_per_s", f.High).
			With("confidence_share", tables.If(f.BriefPerSec == 0, f.Confidence))
	}
	if share := c.IterationShare; share > 0 && len(f.Searches) > 0 {
		row = row.With("capacity_iterations_per_s", f.IterationsPerSec).
			With("capacity_low_iterations_per_s", share*f.Low).With("capacity_high_iterations_per_s", share*f.High)
	}
	row = tables.WithNotices(tables.WithGates(row, f.Gates), s.allNotices())
	run := s.asRun()
	row = row.With("system", heads.OfRuns([]*results.Record{run})[0].Whole())
	return slices.Concat(row.Fields, s.trialFields(f), tables.SetupFields(run), sent.Fields(run), s.verdictFields())
}

// trialFields returns the rate and the latencies of the trial at a capacity.
func (s *Record) trialFields(f finding) []human.Field {
	trial := s.trialAt(f.CapacityFinding)
	if !trial.Passed {
		return nil
	}
	row := human.Cell{}.With("target_rate_ops_per_s", trial.RatePerSec)
	for _, metric := range drawnMetrics {
		micros := metricOf(trial, metric)
		row = row.With(assess.Named(metric).Column(), tables.If(!math.IsNaN(micros), micros))
	}
	return row.Fields
}

// peakOf returns the highest throughput that a system has shown. Requests that come on a schedule
// form pipelines on a busy server, so it may sustain more of them than of a closed loop.
func peakOf(c *results.Capacity) float64 {
	return slices.Max(append(lists.Map(findingsOf(c), func(f finding) float64 { return max(f.PerSec, f.BriefPerSec) }), c.ProbePerSec))
}

// methodSection says how a capacity was searched.
func methodSection(c *results.Capacity) human.Section {
	t := human.Facts()
	t.Add("searches", human.Count(len(c.Idle.Searches)))
	t.Add("resolution", human.Percent(c.Resolution)+" of the rate")
	behind := countTrials(c.Trials, func(t results.CapacityTrial) bool { return t.ClientBehind })
	holds := countTrials(c.Trials, func(t results.CapacityTrial) bool { return t.Hold })
	trials := fmt.Sprintf("%d of %s", len(c.Trials)-holds, human.Seconds(c.TrialSeconds))
	if holds > 0 {
		trials += fmt.Sprintf(", %d of %s", holds, human.Seconds(c.HoldSeconds))
	}
	t.Add("trials", fmt.Sprintf("%s; loadgen itself was late in %d", trials, behind))
	t.Add("errors allowed", fmt.Sprintf("%.3g %%", 100*c.MaxErrorShare))
	switch {
	case c.ProbePerSec > 0 && peakOf(c) > c.ProbePerSec:
		t.Add("peak throughput", "at least "+human.Ops(peakOf(c))+"; a closed loop reached less")
	case c.ProbeLimitedBy != "":
		t.Add("peak throughput", human.Ops(c.ProbePerSec))
		t.Add("peak limited by", tables.Limit(c.ProbeLimitedBy, c.Target))
	default:
		t.Add("peak throughput", human.Optional(tables.If(c.ProbePerSec > 0, c.ProbePerSec), human.Ops))
	}
	if c.HoldSeconds > 0 && c.Partial == "" && c.Idle.PerSec > 0 {
		t.Add("confirmed", "in a load of "+human.Seconds(c.HoldSeconds))
	}
	if c.Environment.SharedHost {
		t.Add("machine", "shared by servers and loadgen, which slow each other down")
	}
	return human.Section{Title: "How it was searched", Table: t}
}

var (
	// searchPartial says that a search for the capacity has ended early.
	searchPartial = notice.Define("search_partial", notice.Error)
	rateNotHeld   = notice.Define("rate_not_held", notice.Note)
	// searchDisturbed is the warning that trials failed on a noisy machine.
	searchDisturbed = notice.Define("search_disturbed", notice.Warning)
)

// findingNotices returns what qualifies the findings of a search.
func findingNotices(c *results.Capacity) (notices notice.List) {
	if c.Partial != "" {
		notices.Addf(searchPartial, "PARTIAL: %s", c.Partial)
	}
	for _, f := range findingsOf(c) {
		if f.Disturbed != "" {
			notices.Add(searchDisturbed.Newf("do not quote the capacity%s: it may be higher, since trials failed while %s", f.condition(), f.Disturbed).About(f.name))
		}
		if f.BriefPerSec > 0 {
			notices.Add(rateNotHeld.Newf(
				"trials of %s passed at %s%s, but a load of %s failed there",
				human.Seconds(c.TrialSeconds), human.Ops(f.BriefPerSec), f.condition(), human.Seconds(c.HoldSeconds)).About(f.name))
		}
	}
	return notices
}

func countTrials(trials []results.CapacityTrial, matches func(results.CapacityTrial) bool) (n int) {
	for _, trial := range trials {
		if matches(trial) {
			n++
		}
	}
	return n
}
