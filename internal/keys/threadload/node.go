package threadload

import (
	"errors"

	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/slot"
)

// Node is the result for one server, and its form in a summary file.
type Node struct {
	Name   string `json:"name"`
	Source Source `json:"source"`
	Slots  string `json:"slots"` // as slot.ParseRanges reads them; of a snapshot, those with keys
	// Rule is "" if the keys contradict every known mapping. Then only a snapshot has Loads.
	Rule keythread.Rule `json:"shard_by"`
	// Checked means that keys have tested the mapping, and have ruled out all that give other loads.
	Checked bool   `json:"checked"`
	Loads   []Load `json:"loads"`                  // by thread
	ByTag   []Load `json:"loads_by_tag,omitempty"` // for a supposed server: if hash tags decided instead
}

// Ranges returns the node's slots.
func (n *Node) Ranges() []slot.Range {
	ranges, _ := slot.ParseRanges(n.Slots, slot.DefaultCount) // without them, no key is blamed for its load
	return ranges
}

// Validate returns an error if a stored node is impossible.
func (n *Node) Validate() error {
	if len(n.Loads) > keythread.Max || (n.Rule != "" && !n.Mapping().Valid()) || (len(n.ByTag) > 0 && len(n.ByTag) != len(n.Loads)) {
		return errors.New("impossible sums by thread")
	}
	return nil
}

// Mapping returns the node's mapping. It is valid unless Rule is "".
func (n *Node) Mapping() keythread.Mapping {
	return keythread.Mapping{Threads: len(n.Loads), Rule: n.Rule}
}

// isSame reports whether two results are parts of one supposed server. Real ones of the same
// name, such as localhost:6379, may lie on different machines.
func (n *Node) isSame(other *Node) bool {
	return n.Source == Supposed && other.Source == Supposed && n.Slots == other.Slots && n.Mapping() == other.Mapping()
}

func (n *Node) add(other *Node) {
	addLoads(n.Loads, other.Loads)
	if len(n.ByTag) == len(other.ByTag) {
		addLoads(n.ByTag, other.ByTag)
	} else {
		n.ByTag = nil
	}
}
