package report

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// nodeCPURow returns the CPUs that some nodes of a cluster kept busy.
func (h *headline) nodeCPURow(metric string) row {
	m := assess.Named(metric)
	switch {
	case orZero(h.comparison).Primary == metric:
		return h.figures(metric)
	case h.withoutPublished, h.isSingle(), !m.MattersFor(h.records()), h.isAboutMigration() && !m.IsByRole():
		return row{}
	}
	return h.publishedCost(metric)
}

// peakMemoryRow returns a peak of memory while slots moved. A single run has a table by node instead.
func (h *headline) peakMemoryRow(metric string) row {
	switch {
	case orZero(h.comparison).Primary == metric:
		return h.figures(metric)
	case h.withoutPublished, h.isSingle(), !assess.Named(metric).MattersFor(h.records()):
		return row{}
	}
	return h.publishedCost(metric)
}

// eachMigrationRows returns the time and the throughputs of each migration, if the runs have several.
func (h *headline) eachMigrationRows() (rows []row) {
	most := slices.Max(lists.Map(h.columns, (*column).migrationsPerRun))
	if most < 2 || h.withoutPublished || h.isSingle() {
		return nil
	}
	for i := range most {
		title := fmt.Sprintf("migration %d of %d", i+1, most)
		rows = append(rows, h.counts(title, func(c *column) cell { return c.migrationTime(i) }).as(publishedRow))
		for period, name := range periodNames {
			throughput := h.counts("  throughput "+name, func(c *column) cell { return c.migrationThroughput(i, period) })
			rows = append(rows, throughput.as(publishedRow))
		}
	}
	return rows
}

// migrationsPerRun returns the number of migrations in each run, or 0 if the runs differ in it.
func (c *column) migrationsPerRun() int {
	n := len(c.first().Migrations)
	if slices.ContainsFunc(c.records, func(rec *results.Record) bool { return len(rec.Migrations) != n }) {
		return 0
	}
	return n
}

// migrationTime returns the median time of the runs' migration with an index.
func (c *column) migrationTime(index int) cell {
	if index >= c.migrationsPerRun() {
		return cell{}
	}
	each := lists.Map(c.records, func(rec *results.Record) *results.Migration { return &rec.Migrations[index] })
	if slices.ContainsFunc(each, func(m *results.Migration) bool { return m.Error != "" }) {
		return cell{text: "FAILED"}
	}
	seconds := lists.Median(lists.Map(each, func(m *results.Migration) float64 { return m.Seconds }))
	field := migrationField(index, "s", seconds)
	if slices.ContainsFunc(each, func(m *results.Migration) bool { return m.WhyLonger() != "" }) {
		field.Bound = assess.AtLeast
	}
	return cell{text: atLeastIf(field.Bound != "", human.Seconds(seconds)), values: []human.Field{field}}
}

// migrationThroughput returns the median throughput in one of the periodNames of that migration.
func (c *column) migrationThroughput(index, period int) cell {
	if index >= c.migrationsPerRun() {
		return cell{}
	}
	perSec := lists.MedianOf(c.records, func(rec *results.Record) *float64 {
		w := windowsOf(rec, rec.Migrations[index])[period]
		if !hasRate(&w) {
			return nil
		}
		return w.ServedPerSec
	})
	if perSec == nil {
		return cell{}
	}
	return cell{text: human.Ops(*perSec), values: []human.Field{migrationField(index, periodNames[period]+"_ops_per_s", *perSec)}}
}

func migrationField(index int, suffix string, value float64) human.Field {
	return human.Field{Name: fmt.Sprintf("migration_%d_%s", index+1, suffix), Value: value}
}
