package report

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// comparisonTables returns the document of a comparison for CSV. It adds the tables that
// people see turned, with a column for each side.
func comparisonTables(h *headline) *human.Document {
	c := h.comparison
	doc := comparisonDocument(c, h, Options{})
	summary := human.NewTable("").Named(human.Summary)
	differences := human.NewTable("").Named("differences")
	for i := range c.Sides {
		side := &c.Sides[i]
		row := tables.WithNotices(sideSummary(c, i), noticesOfSide(c, side)).With("peak_ops_per_s", centerOf(side, "capacity")).
			With("p99_during_us", centerOf(side, "during.p99")).With("moved_slots", side.MovedSlots).With("moved_keys", side.MovedKeys).
			With("skew_ratio", centerOf(side, "skew")).With("downtime_s", centerOf(side, "downtime")).
			With("errors", side.Errors).With("lost_writes", side.LostWrites)
		summary.PutHidden(h.columns[i].withLimits(withRunColumns(row, side).WithAdded("failure", ""))...)
		for _, d := range c.Differences {
			differences.PutHidden(human.Text("name", side.Name).With("setting", d.What).With("setting_value", d.Values[i]))
		}
		runs := runsTable(side.Records()).Named("runs")
		runs.Data = lists.Map(runs.Data, func(row []human.Field) []human.Field { return append(human.Text("name", side.Name).Fields, row...) })
		doc.Sections = append(doc.Sections, human.Section{Table: runs})
		if len(c.Against) > 0 {
			doc.Sections = append(doc.Sections, singleSideSection(side))
		}
	}
	for _, p := range c.Among {
		doc.Sections = append(doc.Sections, changesSection(c, &p, c.Side(p.Base), c.Side(p.Other), Options{}))
	}
	doc.Sections = append(doc.Sections, human.Section{Table: summary}, human.Section{Table: differences})
	for _, t := range doc.NamedTables() {
		for i, row := range t.Data {
			t.Data[i] = h.withSystem(row)
		}
	}
	for _, u := range c.Unmeasured {
		values := map[string]any{"name": u.Name, "system": u.Name, "workload": c.Workload, "runs": 0, "notices": tables.SystemFailed.Code, "failure": u.Reason}
		row := lists.Map(summary.Data[0], func(f human.Field) human.Field {
			return human.Field{Name: f.Name, Value: values[f.Name], Added: f.Added}
		})
		summary.Data = slices.Insert(summary.Data, max(0, min(u.Index, len(summary.Data))), row)
	}
	doc.Sections = append(doc.Sections, h.sheet())
	return doc
}

// withSystem gives a row of CSV that has the name of a side the head of that side too.
func (h *headline) withSystem(row []human.Field) []human.Field {
	name := lists.Find(row, func(f *human.Field) bool { return f.Name == "name" })
	at := slices.IndexFunc(h.columns, func(c *column) bool { return name != nil && name.Value == c.side.Name })
	if at < 0 {
		return row
	}
	system := human.Field{Name: "system", Value: h.columns[at].head.Whole(), Added: true}
	if own := lists.Find(row, func(f *human.Field) bool { return f.Name == system.Name }); own != nil {
		*own = system
		return row
	}
	return append(row, system)
}

// noticesOfSide returns the notices of a comparison, without those that only concern other sides.
func noticesOfSide(c *compare.Comparison, side *compare.Summary) notice.List {
	ofRuns := func(s *compare.Summary) notice.List {
		return compare.RunNotices([]compare.Side{{Name: s.Name, Runs: lists.Map(s.Records(), func(r *results.Record) compare.Run { return compare.Run{Record: r} })}})
	}
	own := ofRuns(side)
	var ofAny notice.List
	for i := range c.Sides {
		ofAny = append(ofAny, ofRuns(&c.Sides[i])...)
	}
	return comparisonNotices(c).Where(func(n notice.Notice) bool {
		isOthers := n.Subject != side.Name && (c.Side(n.Subject) != nil || n.Code == tables.SystemFailed.Code)
		return slices.ContainsFunc(own, n.Same) || (!isOthers && !slices.ContainsFunc(ofAny, n.Same))
	})
}

// withRunColumns adds the columns that otherwise only the summary of a single run has.
func withRunColumns(row human.Cell, side *compare.Summary) human.Cell {
	median := func(value func(*results.Record) *float64) *float64 {
		var values []float64
		for _, rec := range side.Records() {
			if v := value(rec); v != nil {
				values = append(values, *v)
			}
		}
		if len(values) == 0 {
			return nil
		}
		return new(lists.Median(values))
	}
	return row.WithAdded("duration_s", tables.If(side.Seconds > 0, side.Seconds)).
		WithAdded("target_rate_ops_per_s", tables.If(side.RatePerSec > 0, side.RatePerSec)).
		WithAdded("p999_us", centerOf(side, "p99.9")).WithAdded("max_us", tables.If(side.MaxUS > 0, side.MaxUS)).
		WithAdded("requests", tables.If(side.Seconds > 0, side.Requests)).
		WithAdded("hit_share", median(func(r *results.Record) *float64 { return r.Totals.HitRatio })).
		WithAdded("pause_ms", centerOf(side, "pause")).WithAdded("pause_resolution_ms", side.PauseResolution)
}

// sideSummary returns the main metrics of a side, and its change against the first.
func sideSummary(c *compare.Comparison, index int) human.Cell {
	side := &c.Sides[index]
	records := side.Records()
	labels := tables.Distinct(lists.Map(records, func(r *results.Record) string { return tables.Labels(r.Labels) }))
	rate := rateMetric(side)
	throughputLow, throughputHigh := tables.Bounds(orZero(side.Figure(rate)).Interval)
	p99Low, p99High := tables.Bounds(orZero(side.Figure("p99")).Interval)
	change := &compare.Change{}
	if index > 0 {
		change = c.Against[index-1].Primary()
	}
	row := tables.SystemCell("", tables.Origin(records...).Time, side.Target, productOf(side)).
		With("name", side.Name).With("workload", c.Workload).With("labels", labels).With("runs", side.Runs).
		With("throughput_ops_per_s", centerOf(side, rate)).
		With("throughput_low_ops_per_s", throughputLow).With("throughput_high_ops_per_s", throughputHigh).
		With("p50_us", centerOf(side, "p50")).
		With("p99_us", centerOf(side, "p99")).With("p99_low_us", p99Low).With("p99_high_us", p99High).
		With("memory_bytes", centerOf(side, "memory")).With("migration_s", centerOf(side, "migration")).
		With("metric", c.Primary)
	row = withChange(row, change).With("outcome", change.Outcome).With("verdict", verdictOf(side))
	return tables.WithGates(row, gate.OfSide(c.Gates, side.Name))
}

// rateMetric returns the metric that holds the achieved rate of a side.
func rateMetric(side *compare.Summary) string {
	return orZero(cmp.Or(side.Figure("achieved-rate"), side.Figure("throughput"))).Metric
}

// withChange returns a cell with the ratio of a change and its interval.
func withChange(cell human.Cell, change *compare.Change) human.Cell {
	low, high := tables.Bounds(change.Interval)
	return cell.With("change_ratio", tables.If(change.Ratio > 0, change.Ratio)).With("change_low_ratio", low).With("change_high_ratio", high)
}

func centerOf(side *compare.Summary, metric string) *float64 {
	if f := side.Figure(metric); f != nil {
		return &f.Center
	}
	return nil
}

// productOf returns the product of a side with its version, but without its nodes.
func productOf(side *compare.Summary) string {
	product, _, _ := strings.Cut(side.Product, " (")
	return product
}

func verdictOf(side *compare.Summary) string {
	if records := side.Records(); len(records) > 0 {
		return compare.VerdictOf(records)
	}
	return ""
}
