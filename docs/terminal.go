package docs

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"slotbench/internal/human"
)

// terminalWidth is the longest line that Terminal writes, except for a single
// word that is longer.
const terminalWidth = 80

var (
	link      = regexp.MustCompile(`\[([^\]]+)\]\(([^)\s]+)\)`)
	topic     = regexp.MustCompile(`^([a-z-]+)\.md(?:#.*)?$`)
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
				out.WriteString("    " + lines[at] + "\n")
			}
			at++
		case line == "" || strings.HasPrefix(line, "    "):
			out.WriteString(line + "\n")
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

// writeParagraph wraps a paragraph or a list item. It indents the further lines
// of an item to the beginning of its text.
func writeParagraph(out *strings.Builder, lines []string) {
	mark := listItem.FindString(lines[0])
	indent := strings.Repeat(" ", len(mark))
	text := plain(strings.Join(lines, " ")[len(mark):])
	out.WriteString(mark + strings.Join(human.Wrap(text, terminalWidth-len(mark)), "\n"+indent) + "\n")
}
