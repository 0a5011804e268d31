package heads

import (
	"strings"

	"slotbench/results"
)

// flagsInName returns a system's own flags from its name in a comparison. Older records do not have them.
func flagsInName(typed string) []results.Flag {
	words := strings.Fields(typed)
	return []results.Flag{{Name: strings.TrimLeft(words[0], "-"), Words: words}}
}
