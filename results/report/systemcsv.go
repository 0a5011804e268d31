package report

import (
	"io"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

// A comparison has the CSV formats of a run that it has no table of its own for. They hold the rows of
// all runs, each followed by its system and the number of its run.

// passedTableNames lists the tables of these formats.
var passedTableNames = append([]string{"events", "nodes", "intervals"},
	lists.Where(runTableNames, func(name string) bool { return !slices.Contains(comparisonTableNames, name) })...)

// systemColumns follow those of the run's table.
var systemColumns = []string{"system", "system.name", "system.run"}

// passedExports returns these formats, given the rows of each. Only the result can tell whether it has
// any stalls, and no comparison should fail after its load, so a table without rows is only a header.
func passedExports(rowsOf func(table string) [][]human.Field) []output.Export {
	return lists.Map(passedTableNames, func(table string) output.Export {
		return output.Export{Format: "csv-" + table, Write: func(w io.Writer) error {
			if rows := rowsOf(table); len(rows) > 0 {
				return output.WriteFields(w, rows)
			}
			return output.WriteCSV(w, [][]string{systemColumns})
		}}
	})
}

// passedRows returns the rows that all runs have in a table.
func passedRows(c *compare.Comparison, table string) (rows [][]human.Field) {
	for i, head := range sideHeads(c.Sides) {
		side := &c.Sides[i]
		for run, rec := range side.Records() {
			var system []human.Field
			for at, value := range []any{head.Whole(), side.Name, run + 1} {
				system = append(system, human.Field{Name: systemColumns[at], Value: value})
			}
			for _, row := range runRows(rec, table) {
				rows = append(rows, slices.Concat(row, system))
			}
		}
	}
	return rows
}

// runRows returns the rows of a run in a table.
func runRows(rec *results.Record, table string) [][]human.Field {
	records := []*results.Record{rec}
	switch table {
	case "events":
		return rowsBelowHeader(recordLines(records, mergedEvents))
	case "nodes":
		return rowsBelowHeader(recordLines(records, nodesOf))
	case "intervals":
		return rowsBelowHeader(recordLines(records, intervalsOf))
	}
	return output.Rows(RunOutput(rec), table)
}

func rowsBelowHeader(lines [][]string) [][]human.Field {
	return lists.Map(lines[1:], func(line []string) []human.Field {
		row := make([]human.Field, len(line))
		for i, text := range line {
			row[i] = human.Field{Name: lines[0][i], Value: text}
		}
		return row
	})
}
