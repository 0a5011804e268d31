package report

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/heads"
	"slotbench/results/overtime"
	"slotbench/results/tables"
)

// RunRows returns the main table of runs for CSV, with a row for each. Their paths may tell their names apart.
func RunRows(records []*results.Record, paths ...string) []tables.Row {
	if len(records) == 0 {
		return nil
	}
	h := runsHeadline(records, paths...)
	var fields [][]human.Field
	for i, rec := range records {
		totals := rec.Totals
		assessed := assess.Run(rec)
		impact := assessed.Impact()
		row := tables.SystemCell("", rec.Started, rec.Config.Target, tables.Product(rec.Target), tables.Build(rec.Target, rec.Environment)).
			With("kind", "run").With("name", h.heads[i].String()).With("system", heads.OfRuns(records[i : i+1])[0].Whole()).
			With("workload", rec.Name).With("runs", 1).With("duration_s", totals.Window()).With("requests", totals.Requests).
			With("throughput_ops_per_s", tables.If(totals.Requests > 0 && rec.Verdict.NoClaim == "", totals.OpsPerSec)).
			With("migration_s", impact.MigrationSeconds).With("pause_ms", impact.PauseMillis).
			With("downtime_s", impact.DowntimeSeconds).With("lost_writes", impact.LostWrites).
			With("pause_resolution_ms", assess.PauseResolution(rec)).With("verdict", rec.Verdict.Status).With("failure", rec.Partial)
		if hasTargetRate(rec) {
			row = row.With("target_rate_ops_per_s", orZero(rec.Pacing).OfferedPerSec)
		}
		row = tables.WithNotices(tables.WithGates(row, rec.Gates), assessed.Notices())
		fields = append(fields, h.columns[i].summaryFields(row))
	}
	return h.mainRows(fields)
}

// latencyCell returns a percentile of a latency, which is unknown without samples.
func latencyCell(name string, l results.Latency, us float64) human.Cell {
	return human.Shown(latencyText(l, us)).With(name, tables.If(l.Count > 0, us))
}

// firstRows returns a table that shows people at most n rows. Its CSV keeps all.
func firstRows(n int, t *human.Table) *human.Table {
	t.Rows = t.Rows[:min(n, len(t.Rows))]
	return t
}

// runsOverview returns the beginning of the report of several runs.
func runsOverview(records []*results.Record, paths []string, width int, room squeeze) *human.Document {
	doc := &human.Document{Title: fmt.Sprintf("%d runs side by side", len(records)), Origin: tables.Origin(records...)}
	h := runsHeadline(records, paths...).within(room)
	doc.Sections = h.sections(width, room)
	if differ := loadDifferences(records); len(differ) > 0 {
		all := doc.Section(tables.HeadlineID)
		all.Notes = append(all.Notes, human.Item("The loads are not alike: they differ in "+strings.Join(differ, ", ")+".").As(human.Fair))
	}
	folders := human.NewTable("system", "run", "labels").Names(1).Texts(2)
	for i, c := range h.columns {
		folders.Add(c.head.String(), paths[i], tables.Labels(records[i].Labels))
	}
	doc.Sections = append(doc.Sections, h.hints(), human.Section{Gap: true, Table: folders.WithoutEmpty()})
	if room == whole {
		doc.Sections = append(doc.Sections, h.byCommand(human.Evidence)...)
	}
	if room < withoutCommands {
		doc.Sections = append(doc.Sections, h.outcomesSection())
	}
	return doc
}

// runsTables returns a document with the tables of all runs, for CSV. Each row begins
// with its run.
func runsTables(records []*results.Record, paths []string) *human.Document {
	doc := &human.Document{Sections: tables.MainTable(RunRows(records, paths...))}
	for _, rec := range records {
		run := human.Cell{}.With("time", rec.Started).With("target", rec.Config.Target).With("labels", tables.Labels(rec.Labels))
		for _, t := range append(runDocument(rec, Options{}).NamedTables(), overtime.NodesTable(rec.NodeSeries)) {
			t.Data = lists.Map(t.Data, func(row []human.Field) []human.Field { return slices.Concat(run.Fields, row) })
			doc.Sections = append(doc.Sections, human.Section{Table: t})
		}
	}
	return doc
}
