package clustermap

import (
	"cmp"
	"math"
	"net"
	"net/url"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// What a Cell has in place of a node's slots.
const (
	noSlots      = "none"
	unknownSlots = "unknown"
)

// Cell describes all nodes in one cell of a table, which needs no quotes in CSV or JSON:
//
//	0-99+200-16383@10.0.0.1:7000 100-199@10.0.0.2:7000 none@10.0.0.3:7000
//
// If the slots are guessed, it has only the names. A node without a name has its number.
func Cell(t *slot.Topology, guessed bool) string {
	words := make([]string, len(t.Nodes))
	for i, node := range t.Nodes {
		slots := unknownSlots
		if !guessed {
			slots = cmp.Or(strings.Join(lists.Map(t.Owned(i), slot.Range.String), "+"), noSlots)
		}
		words[i] = slots + "@" + url.PathEscape(cmp.Or(NodeName(node), strconv.Itoa(i)))
	}
	return strings.Join(words, " ")
}

// ParseCell is the inverse of Cell. owners is nil if the slots are unknown, and names
// too if the text is damaged.
func ParseCell(text string) (names []string, owners *slot.Topology) {
	owners = slot.NewTopology(slot.DefaultCount, nil)
	known := true
	for word := range strings.FieldsSeq(text) {
		slots, escaped, _ := strings.Cut(word, "@")
		name, err := url.PathUnescape(escaped)
		var ranges []slot.Range
		if err == nil && slots != noSlots && slots != unknownSlots {
			ranges, err = slot.ParseRanges(strings.ReplaceAll(slots, "+", ","), slot.DefaultCount)
		}
		if err != nil || name == "" || len(names) == math.MaxInt16 {
			return nil, nil
		}
		for _, r := range ranges {
			owners.SetRange(r, len(names))
		}
		known = known && slots != unknownSlots
		names = append(names, name)
	}
	if !known || len(names) == 0 {
		return names, nil
	}
	owners.Nodes = lists.Map(names, NodeNamed)
	return names, owners
}

// NodeName returns the address of a node, or else the name of its file, or "".
func NodeName(n slot.Node) string {
	if n.Port > 0 {
		return n.Addr()
	}
	return n.Hostname
}

// NodeNamed is the inverse of NodeName.
func NodeNamed(name string) slot.Node {
	host, digits, _ := net.SplitHostPort(name) // the name of a file has no port
	if port, err := strconv.ParseUint(digits, 10, 16); err == nil && port > 0 {
		return slot.Node{Host: host, Port: int(port)}
	}
	return slot.Node{Hostname: name}
}
