package operate

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/costs"
	"slotbench/results/overtime"
	"slotbench/results/tables"
)

// Document implements experiment.Content.
func (r *Report) Document() *human.Document {
	answer := human.Section{Table: human.NewTable("system", "tasks done", "errors", "lost", "longest", "").Texts(5).Named("systems")}
	var systems []string
	for _, row := range r.Costs.Tasks {
		if !slices.Contains(systems, row.System()) {
			systems = append(systems, row.System())
			answer.Table.Put(r.answer(row.System())...)
		}
	}
	charts := human.Section{Only: human.OffTerminal, Charts: slices.Concat(
		r.bars("time until every node agrees and serves", func(row costs.OperatorTask) *float64 { return &row.Seconds }),
		r.bars("longest time without service for some slot", func(row costs.OperatorTask) *float64 { return row.Unavailable }))}
	doc := r.Costs.Document()
	doc.Title = "Operating a cluster under load"
	doc.Sections = slices.Concat([]human.Section{answer, charts}, doc.Sections)
	return doc
}

func succeeded(row costs.OperatorTask) bool { return row.Error == "" && row.Product != "" }

// answer sums up the tasks of a system.
func (r *Report) answer(system string) []human.Cell {
	rows := slices.DeleteFunc(slices.Clone(r.Costs.Tasks), func(row costs.OperatorTask) bool { return row.System() != system })
	done := slices.DeleteFunc(slices.Clone(rows), func(row costs.OperatorTask) bool { return !succeeded(row) })
	var slowest costs.OperatorTask
	if len(done) > 0 {
		slowest = slices.MaxFunc(done, func(a, b costs.OperatorTask) int { return cmp.Compare(a.Seconds, b.Seconds) })
	}
	return []human.Cell{
		costs.PlaneCell(rows[0].Target, rows[0].Control),
		human.Shown(fmt.Sprintf("%d of %d", len(done), len(rows))).With("tasks", len(rows)).With("tasks_done", len(done)).
			With("requests", lists.SumOf(rows, func(row costs.OperatorTask) int64 { return row.Requests })),
		human.Value("errors", lists.SumOf(rows, func(row costs.OperatorTask) int64 { return row.Errors }), human.Count),
		human.Value("lost_writes", lists.SumOf(rows, func(row costs.OperatorTask) int64 { return row.Lost }), human.Count),
		human.OptionalValue("longest_s", tables.If(len(done) > 0, slowest.Seconds), human.Seconds),
		human.Text("longest_task", slowest.Task),
	}
}

// bars returns the chart of a time by task and system, or none if no task has that time.
func (r *Report) bars(title string, seconds func(costs.OperatorTask) *float64) []human.Chart {
	chart := plot.Bars{Title: title, Description: title + ", by task and system; the table holds the same numbers."}
	for _, row := range r.Costs.Tasks {
		bar := plot.Bar{Group: row.Task, Name: row.System(), Text: "failed"}
		value := seconds(row)
		if value == nil {
			continue
		}
		if succeeded(row) {
			bar.Value = *value
			bar.Text = human.Seconds(*value)
		}
		if succeeded(row) && row.Strategy == "key-by-key" {
			bar.Text += " by key"
		}
		chart.Bars = append(chart.Bars, bar)
	}
	if len(chart.Bars) == 0 {
		return nil
	}
	return []human.Chart{chart}
}

// overTime returns the charts over time of each task whose records are in the folder.
func (r *Report) overTime() (all []human.Section) {
	for _, t := range append(slices.Clone(tasks), upgradeTask) {
		var systems []overtime.System
		for _, row := range r.Costs.Tasks {
			if row.Task != t.title || row.Product == "" {
				continue
			}
			folder := plane{target: row.Target, control: row.Control}.folder(t.name)
			if rec, err := results.ReadRun(filepath.Join(r.dir, folder)); err == nil {
				systems = append(systems, overtime.System{Name: row.System(), Runs: []*results.Record{rec}})
			}
		}
		s := overtime.Of(t.title, overtime.Systems(systems))
		s.Layout = human.Folded
		all = append(all, s)
	}
	return all
}
