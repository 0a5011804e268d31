package docs

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// terminalWidth is the longest line that Terminal writes, except for a single
// word that is longer.
const terminalWidth = 80

var (
	link      = regexp.MustCompile(`\[([^\]]+)\]\(([^)\s]+)\)`)
	topic     = regexp.MustCompile(`^(?:reference/|\.\./)?([a-z-]+)\.md(?:#.*)?$`)
	listItem  = regexp.MustCompile(`^( *)(?:- |\d+\. )`)
	separator = regexp.MustCompile(`^\|[-:| ]+\|$`)
)

// Terminal returns the page as text for a terminal: paragraphs and tables are
// wrapped, links to other pages name their topics, and code stays as it is.
func (p Page) Terminal() string {
	var out strings.Builder
	lines := strings.Split(strings.TrimRight(p.Text, "\n"), "\n")
	for at := 0; at < len(lines); {
		line := lines[at]
		switch {
		case strings.HasPrefix(line, "```"):
			for at++; at < len(lines) && !strings.HasPrefix(lines[at], "```"); at++ {
				if strings.HasPrefix(line, "```sh") {
					lines[at] = shell.AsInstalled(lines[at])
				}
				out.WriteString("    " + lines[at] + "\n")
			}
			at++
		case line == "" || strings.HasPrefix(line, "    "):
			out.WriteString(shell.AsInstalled(line) + "\n")
			at++
		case strings.HasPrefix(line, "#"):
			out.WriteString(heading(line))
			at++
		case strings.HasPrefix(line, "|"):
			end := at
			for end < len(lines) && strings.HasPrefix(lines[end], "|") {
				end++
			}
			writeTable(&out, lines[at:end])
			at = end
		default:
			end := at + 1
			for end < len(lines) && continues(lines[end]) {
				end++
			}
			writeParagraph(&out, lines[at:end])
			at = end
		}
	}
	return out.String()
}

// continues reports whether a line belongs to the paragraph before it.
func continues(line string) bool {
	return line != "" && !strings.HasPrefix(line, "|") && !strings.HasPrefix(line, "#") &&
		!strings.HasPrefix(line, "```") && !listItem.MatchString(line)
}

func heading(line string) string {
	text := strings.TrimLeft(line, "#")
	underline := map[int]string{1: "=", 2: "-", 3: "~"}[len(line)-len(text)]
	text = plain(strings.TrimSpace(text))
	if underline == "" {
		return text + "\n"
	}
	return text + "\n" + strings.Repeat(underline, utf8.RuneCountInString(text)) + "\n"
}

// plain removes the Markdown marks that a terminal does not show.
func plain(text string) string {
	text = link.ReplaceAllStringFunc(text, func(found string) string {
		parts := link.FindStringSubmatch(found)
		if page := topic.FindStringSubmatch(parts[2]); page != nil {
			return parts[1] + " (help " + page[1] + ")"
		}
		return parts[1]
	})
	return strings.ReplaceAll(strings.ReplaceAll(text, "**", ""), `\|`, "|")
}

// writeParagraph wraps a paragraph or a list item. It aligns an item's
// continuation lines with the start of its text.
func writeParagraph(out *strings.Builder, lines []string) {
	mark := listItem.FindString(lines[0])
	indent := strings.Repeat(" ", len(mark))
	text := plain(strings.Join(lines, " ")[len(mark):])
	out.WriteString(mark + strings.Join(human.Wrap(text, terminalWidth-len(mark)), "\n"+indent) + "\n")
}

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

// cells splits a row at each "|" that is not escaped with a backslash.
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
