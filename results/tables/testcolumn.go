package tables

import (
	"slices"
	"sync"

	"slotbench/internal/text/human"
)

const (
	// TestColumn names the test of a row in the CSV of a suite.
	TestColumn = "test"
	// columnBeforeTest is the last of TrailingColumns that precedes it.
	columnBeforeTest = "memory_used_bytes"
)

// laterColumns returns those of TrailingColumns that were added after TestColumn.
var laterColumns = sync.OnceValue(func() []string {
	trailing := TrailingColumns()
	return trailing[slices.Index(trailing, columnBeforeTest)+1:]
})

func followsTest(column string) bool { return slices.Contains(laterColumns(), column) }

// WithTest returns a row with TestColumn, which keeps its place.
func WithTest(row []human.Field, test string) []human.Field {
	return append(BehindTest(row), human.Field{Name: TestColumn, Value: test, Added: true, Wave: testWave})
}

// BehindTest returns a row in which the columns that are newer than TestColumn follow it.
func BehindTest(row []human.Field) []human.Field {
	row = slices.Clone(row)
	for i := range row {
		if followsTest(row[i].Name) {
			row[i].Added = true
			row[i].Wave = max(row[i].Wave, afterTestWave)
		}
	}
	return row
}
