package tablefit

import (
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
)

// Width returns the width that some lines of cells take on a terminal. There must be at least one.
func Width(lines [][]string) int {
	width := -1 // a line begins with one space, and its last gap is not printed
	for column := range lines[0] {
		width += ColumnGap + slices.Max(lists.Map(lines, func(line []string) int { return displaywidth.String(line[column]) }))
	}
	return width
}

// Transpose turns the columns of some lines into lines, and removes the padding of their cells.
func Transpose(lines [][]string) [][]string {
	turned := make([][]string, len(lines[0]))
	for column := range turned {
		turned[column] = lists.Map(lines, func(line []string) string { return strings.TrimSpace(line[column]) })
	}
	return turned
}
