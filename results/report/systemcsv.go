package report

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
)

// A comparison has the CSV formats of a run that it has no table of its own for. They hold the rows of
// all runs, each followed by its system and the number of its run.

// passedTableNames lists the tables of these formats.
var passedTableNames = append([]string{"events", "nodes", "intervals"},
	lists.Where(runTableNames, func(name string) bool { return !slices.Contains(comparisonTableNames, name) })...)

// passedTables returns a table for each of these formats and each run.
func passedTables(c *compare.Comparison) (all []*human.Table) {
	for i, head := range sideHeads(c.Sides) {
		side := &c.Sides[i]
		for run, rec := range side.Records() {
			system := []human.Field{
				{Name: "system", Value: head.Whole(), Added: true, Wave: systemWave},
				{Name: "system.name", Value: side.Name, Added: true, Wave: systemWave},
				{Name: "system.run", Value: run + 1, Added: true, Wave: systemWave},
			}
			for _, t := range passedTablesOf(rec) {
				t.Data = lists.Map(t.Data, func(row []human.Field) []human.Field { return slices.Concat(row, system) })
				all = append(all, t)
			}
		}
	}
	return all
}

// systemWave puts the columns of the system behind those that a run's table has gained.
const systemWave = 1

func passedTablesOf(rec *results.Record) []*human.Table {
	records := []*results.Record{rec}
	own := []*human.Table{
		linesTable("events", recordLines(records, mergedEvents)),
		linesTable("nodes", recordLines(records, nodesOf)),
		linesTable("intervals", recordLines(records, intervalsOf)),
	}
	return lists.Where(append(own, runTables(rec)...), func(t *human.Table) bool { return slices.Contains(passedTableNames, t.Name) })
}

// linesTable returns a header and the lines below it as a table.
func linesTable(name string, lines [][]string) *human.Table {
	t := human.NewTable("").Named(name)
	for _, line := range lines[1:] {
		row := make([]human.Field, len(line))
		for i, text := range line {
			row[i] = human.Field{Name: lines[0][i], Value: text}
		}
		t.Data = append(t.Data, row)
	}
	return t
}
