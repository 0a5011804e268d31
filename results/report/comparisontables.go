package report

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// ComparisonRows returns the main table of a comparison for CSV, with a row for each system in each test.
func ComparisonRows(c *compare.Comparison) (rows []tables.Row) {
	for _, test := range c.Tests {
		for _, row := range ComparisonRows(test) {
			rows = append(rows, row.With(tables.TestColumn, test.Test))
		}
	}
	if len(c.Tests) > 0 {
		return rows
	}
	if !isMeasured(c) {
		return lists.Map(c.Unmeasured, func(u compare.Unmeasured) tables.Row {
			return tables.Row{Heading: shell.WithoutSecret(u.Name), Fields: unmeasuredSummary(c, u)}
		})
	}
	h := comparisonHeadline(c)
	var fields [][]human.Field
	for i := range c.Sides {
		fields = append(fields, h.sideSummary(i))
	}
	for _, u := range c.Unmeasured {
		fields = slices.Insert(fields, max(0, min(u.Index, len(fields))), unmeasuredSummary(c, u))
	}
	return h.mainRows(fields)
}

// comparisonTables returns the document of a comparison for CSV.
func comparisonTables(c *compare.Comparison) *human.Document {
	doc := &human.Document{Sections: tables.MainTable(ComparisonRows(c))}
	for _, t := range otherTables(c) {
		doc.Sections = append(doc.Sections, human.Section{Table: t})
	}
	return doc
}

// otherTables returns the tables besides the main one. It adds those that people see turned, with
// a column for each side.
func otherTables(c *compare.Comparison) []*human.Table {
	if len(c.Tests) > 0 {
		return suiteTables(c)
	}
	if !isMeasured(c) {
		return []*human.Table{gate.Section(c.Gates).Table}
	}
	h := comparisonHeadline(c)
	doc := comparisonDocument(c, h, Options{})
	differences := human.NewTable("").Named("differences")
	for i := range c.Sides {
		side := &c.Sides[i]
		for _, d := range c.Differences {
			differences.PutHidden(human.Text("name", side.Name).With("setting", d.What).With("setting_value", d.Values[i]))
		}
		runs := human.NewTable("").Named("runs")
		for _, row := range RunRows(side.Records()) {
			runs.Data = append(runs.Data, row.With("name", side.Name).Summary())
		}
		doc.Sections = append(doc.Sections, human.Section{Table: runs})
		if len(c.Against) > 0 {
			doc.Sections = append(doc.Sections, singleSideSection(c, side))
		}
	}
	for _, p := range c.Among {
		doc.Sections = append(doc.Sections, changesSection(c, &p, c.Side(p.Base), c.Side(p.Other), Options{}))
	}
	doc.Sections = append(doc.Sections, human.Section{Table: differences})
	for _, t := range doc.NamedTables() {
		for i, row := range t.Data {
			t.Data[i] = h.withSystem(row)
		}
	}
	return doc.NamedTables()
}

// unmeasuredSummary returns the columns of a system without a whole run.
func unmeasuredSummary(c *compare.Comparison, u compare.Unmeasured) []human.Field {
	code := tables.SystemFailed.Code
	if slices.ContainsFunc(c.Notices, tables.TestMissing.New("").About(u.Name).Same) {
		code = tables.TestMissing.Code
	}
	row := human.Text("kind", "comparison").With("name", u.Name).With("system", u.Name).With("workload", c.Workload).With("runs", 0).
		With("verdict", "").With("notices", code).With("failure", u.Reason)
	return tables.WithGates(row, gate.OfSide(c.Gates, u.Name)).Fields
}

// withSystem gives a row of CSV that has the name of a side the head of that side too.
func (h *headline) withSystem(row []human.Field) []human.Field {
	name := human.FieldNamed(row, "name")
	at := slices.IndexFunc(h.columns, func(c *column) bool { return name != nil && name.Value == c.side.Name })
	if at < 0 {
		return row
	}
	// If the row has that column, it keeps its place and gets this later value.
	return append(row, human.Field{Name: "system", Value: h.columns[at].head.Whole()})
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
	return c.Notices.Where(func(n notice.Notice) bool {
		isOthers := n.Subject != side.Name && (c.Side(n.Subject) != nil || n.Code == tables.SystemFailed.Code || n.Code == tables.TestMissing.Code)
		return slices.ContainsFunc(own, n.Same) || (!isOthers && !slices.ContainsFunc(ofAny, n.Same))
	})
}

// sideSummary returns the columns of a side, with its change against the first.
func (h *headline) sideSummary(index int) []human.Field {
	c, own := h.comparison, h.columns[index]
	side := own.side
	throughputLow, throughputHigh := tables.Bounds(orZero(side.Figure(own.summaryFigure("throughput").Metric)).Interval)
	p99Low, p99High := tables.Bounds(orZero(side.Figure("p99")).Interval)
	change := &compare.Change{}
	if index > 0 {
		change = c.Against[index-1].Primary()
	}
	build := tables.Build(own.first().Target, own.first().Environment)
	row := tables.SystemCell("", tables.Origin(own.records...).Time, side.Target, productOf(side), build).
		With("kind", "comparison").With("name", side.Name).With("workload", c.Workload).With("runs", side.Runs).With("metric", c.Primary).
		With("throughput_low_ops_per_s", throughputLow).With("throughput_high_ops_per_s", throughputHigh).
		With("p99_low_us", p99Low).With("p99_high_us", p99High).With("max_us", tables.If(side.MaxUS > 0, side.MaxUS)).
		With("target_rate_ops_per_s", tables.If(side.RatePerSec > 0, side.RatePerSec)).With("pause_resolution_ms", side.PauseResolution)
	if primary := side.Assessed(c.Primary); primary.Known {
		row = row.With("unit", gate.UnitName(assess.Named(c.Primary).Unit))
		row.Fields = append(row.Fields, human.Field{Name: "value", Value: primary.Value, Bound: primary.Bound()})
	}
	if side.Requests > 0 && side.Figure("errors") == nil { // errors are compared only if a gate asks for it
		row = row.With("errors_share", float64(side.Errors)/float64(side.Requests))
	}
	row = withChange(row, change).With("outcome", change.Outcome).With("verdict", verdictOf(side))
	row = tables.WithNotices(tables.WithGates(row, gate.OfSide(c.Gates, side.Name)), noticesOfSide(c, side))
	return own.summaryFields(row)
}

// withChange returns a cell with the ratio of a change and its interval.
func withChange(cell human.Cell, change *compare.Change) human.Cell {
	low, high := tables.Bounds(change.Interval)
	return cell.With("change_ratio", tables.If(hasRatio(change), change.Ratio)).With("change_low_ratio", low).With("change_high_ratio", high)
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
