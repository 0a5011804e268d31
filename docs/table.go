package docs

import (
	"strings"
	"unicode/utf8"

	"slotbench/internal/human"
	"slotbench/internal/lists"
)

// gap is the number of spaces between two columns of a table.
const gap = 2

// writeTable writes a Markdown table for a terminal. It wraps the text within
// the cells.
func writeTable(out *strings.Builder, lines []string) {
	var rows [][]string
	for _, line := range lines {
		if !separator.MatchString(line) {
			rows = append(rows, cells(line))
		}
	}
	widths := columnWidths(rows, terminalWidth)
	for i, row := range rows {
		writeRow(out, row, widths)
		if i == 0 { // the header
			rule := lists.Map(widths, func(width int) string { return strings.Repeat("-", width) })
			writeRow(out, rule, widths)
		}
	}
}

// cells splits a row at its bars, except those after a backslash.
func cells(line string) []string {
	const bar = "\x00"
	line = strings.ReplaceAll(strings.TrimSpace(line), `\|`, bar)
	parts := strings.Split(strings.TrimSuffix(strings.TrimPrefix(line, "|"), "|"), "|")
	for i, part := range parts {
		parts[i] = plain(strings.ReplaceAll(strings.TrimSpace(part), bar, "|"))
	}
	return parts
}

func writeRow(out *strings.Builder, row []string, widths []int) {
	wrapped := make([][]string, len(widths))
	height := 0
	for column := range widths {
		if column < len(row) {
			wrapped[column] = human.Wrap(row[column], widths[column])
		}
		height = max(height, len(wrapped[column]))
	}
	for at := range height {
		line := ""
		for column, width := range widths {
			text := ""
			if at < len(wrapped[column]) {
				text = wrapped[column][at]
			}
			line += text + strings.Repeat(" ", max(width-utf8.RuneCountInString(text), 0)+gap)
		}
		out.WriteString(strings.TrimRight(line, " ") + "\n")
	}
}

// columnWidths returns the width of each column in characters. Each column is
// at least as wide as its longest word. The remaining width goes to the columns
// with the most text.
func columnWidths(rows [][]string, width int) []int {
	columns := len(rows[0])
	widths, natural, total := make([]int, columns), make([]int, columns), make([]int, columns)
	spare := width - gap*(columns-1)
	for column := range columns {
		for _, row := range rows {
			if column >= len(row) {
				continue
			}
			n := utf8.RuneCountInString(row[column])
			natural[column] = max(natural[column], n)
			total[column] += n
			for _, word := range strings.Fields(row[column]) {
				widths[column] = max(widths[column], utf8.RuneCountInString(word))
			}
		}
		spare -= widths[column]
	}
	for ; spare > 0; spare-- {
		best := -1
		for column := range columns {
			if widths[column] < natural[column] &&
				(best < 0 || total[column]*widths[best] > total[best]*widths[column]) {
				best = column
			}
		}
		if best < 0 {
			break
		}
		widths[best]++
	}
	return widths
}
