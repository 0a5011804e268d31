package tablefit

import (
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Phrases is a text, divided where it is best continued in the next line: {"100 slots,", "key by key"}.
type Phrases []string

// String returns the text in one line.
func (p Phrases) String() string { return strings.Join(p, " ") }

func (p Phrases) width() int { return displaywidth.String(p.String()) }

// Wrap divides the text into lines of a width: between phrases if that suffices, or else between
// words, or else anywhere. A comma at the end of a line is dropped, so it needs no room.
func (p Phrases) Wrap(width int) (lines []string) {
	for _, phrase := range p {
		last := len(lines) - 1
		if last >= 0 && displaywidth.String(lines[last]+" "+withoutComma(phrase)) <= width {
			lines[last] += " " + phrase
			continue
		}
		lines = append(lines, wrapPhrase(phrase, width)...)
	}
	return slices.DeleteFunc(lists.Map(lines, withoutComma), func(line string) bool { return line == "" })
}

// wrapPhrase divides a phrase between its words, and cuts those that exceed the width.
func wrapPhrase(phrase string, width int) (lines []string) {
	commaWidth := len(phrase) - len(withoutComma(phrase))
	for _, line := range human.Wrap(phrase, width+commaWidth) {
		for displaywidth.String(withoutComma(line)) > width {
			first := displaywidth.TruncateString(line, width, "")
			lines = append(lines, first)
			line = line[len(first):]
		}
		lines = append(lines, line)
	}
	return lines
}

func withoutComma(text string) string { return strings.TrimSuffix(text, ",") }
