package tables

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"slotbench/internal/text/human"
)

// longestRowName is the length of a name that leaves a row of 80 columns room for its figures.
const longestRowName = 24

// ShortNames returns what stands for each system in the rows of a table on a terminal. If any name
// is too long, the systems get numbers, and the legend explains them.
func ShortNames(names []string) (short map[string]string, legend []human.Line) {
	numbered := slices.ContainsFunc(names, func(name string) bool { return utf8.RuneCountInString(name) > longestRowName })
	short = map[string]string{}
	for i, name := range names {
		short[name] = name
		if numbered {
			short[name] = fmt.Sprint("#", i+1)
			legend = append(legend, human.Line{Text: short[name] + ": " + name})
		}
	}
	return short, legend
}
