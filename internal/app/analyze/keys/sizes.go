package keys

import (
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// sizeReport is the balance of one cluster among several that are compared.
type sizeReport struct {
	Count       int                 `json:"node_count"`
	Skew        nodesSkew           `json:"skew"`
	Nodes       []nodeReport        `json:"nodes"`
	Attribution []attributionReport `json:"attribution,omitempty"`
}

// sizeOf sums up the keys for a number of nodes with equal slots.
func (r *Report) sizeOf(s *keyset.Summary, bySlot [3][]uint64, nodes int) sizeReport {
	other := Report{Assumed: true, focus: r.focus}
	other.addNodes(slot.Even(slot.DefaultCount, make([]slot.Node, nodes)), bySlot, s, nil)
	return other.ownSize()
}

func (r *Report) ownSize() sizeReport {
	return sizeReport{r.nodeCount, r.Skew, r.Nodes, r.Attribution}
}

// causes returns what explains the fullest node by a measure. It is empty for a single node.
func (s *sizeReport) causes(m keyset.Measure) *attributionReport {
	if i := slices.IndexFunc(s.Attribution, func(a attributionReport) bool { return a.By == m.String() }); i >= 0 {
		return &s.Attribution[i]
	}
	return &attributionReport{}
}

// sizes returns the clusters whose skew is reported: several, or just that of r.Nodes.
func (r *Report) sizes() []sizeReport {
	if len(r.ByNodes) > 0 {
		return r.ByNodes
	}
	return []sizeReport{r.ownSize()}
}

// describeSizes returns the numbers of assumed nodes, such as "3, 6 and 12".
func (r *Report) describeSizes() string {
	return human.Enumerate(lists.Map(r.sizes(), func(size sizeReport) string { return human.Count(size.Count) }), "and")
}

// oneLayout returns the flags of the layout for a command that takes one number of nodes.
func (r *Report) oneLayout() []string {
	words := slices.Clone(r.layout)
	if at := slices.Index(words, "--nodes"); at >= 0 && len(r.ByNodes) > 0 {
		words[at+1] = strconv.Itoa(r.nodeCount)
	}
	return words
}
