package tables

import (
	"slices"

	"slotbench/internal/text/human"
)

const (
	// TestColumn names the test of a row in the CSV of a suite.
	TestColumn = "test"
	// columnBeforeTest is the last of TrailingColumns that precedes it.
	columnBeforeTest = "memory_used_bytes"
)

// WithTest returns a row with TestColumn. The columns of later metrics follow it, so that it keeps its place.
func WithTest(row []human.Field, test string) []human.Field {
	trailing := TrailingColumns()
	later := trailing[slices.Index(trailing, columnBeforeTest)+1:]
	row = slices.Clone(row)
	for i := range row {
		if slices.Contains(later, row[i].Name) {
			row[i].Added = true
			row[i].Wave = max(row[i].Wave, afterTestWave)
		}
	}
	return append(row, human.Field{Name: TestColumn, Value: test, Added: true, Wave: testWave})
}
