package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
)

// maxNodeCounts limits the sizes of clusters that one report compares.
const maxNodeCounts = 100

// nodeCounts is the value of a flag with one or more numbers of nodes. As for a single
// number, a repeated flag replaces the earlier one.
type nodeCounts []int

// Set implements pflag.Value.
func (c *nodeCounts) Set(text string) error {
	*c = nil
	for word := range strings.SplitSeq(text, ",") {
		n, err := strconv.ParseInt(strings.TrimSpace(word), 0, 0)
		if err != nil || len(*c) == maxNodeCounts {
			return fmt.Errorf("want a number of nodes, or up to %d of them, such as 3,6,12", maxNodeCounts)
		}
		if !slices.Contains(*c, int(n)) {
			*c = append(*c, int(n))
		}
	}
	return nil
}

// String implements pflag.Value.
func (c *nodeCounts) String() string { return strings.Join(lists.Map(*c, strconv.Itoa), ",") }

// Type implements pflag.Value.
func (c *nodeCounts) Type() string { return "ints" }
