// Package patterns shows the kinds of keys, which package prefixtree finds, as a table
// and as a treemap.
package patterns

import (
	"cmp"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/redis/rdb"
)

// The tree lists about maxKinds kinds. Each prefix sums up the rest of its kinds
// in a row named othersName.
const (
	maxKinds   = 1000 // in JSON, CSV and HTML
	othersName = report.Others
)

// Report holds the kinds of keys, with the load of each.
type Report struct {
	By     string `json:"by"` // the measure of the shares: bytes, ops or keys
	Prefix string `json:"prefix,omitempty"`
	// Sampled is set if some numbers are estimates. No share is then wrong by
	// more than Error.
	Sampled bool    `json:"sampled,omitempty"`
	Error   float64 `json:"share_error,omitempty"`
	Count   int     `json:"count"`
	Tree    []*Node `json:"tree"`

	Kinds []*Node `json:"-"` // all kinds without the groups, the heaviest first
	tree  *prefixtree.Tree
	by    keyset.Measure
	all   uint64 // the load of all kinds
}

// Node is a kind of keys, a part of one, or a group of kinds whose names share
// a prefix. If it has Kinds, they add up to it.
type Node struct {
	Name         string  `json:"name"` // for a group, the common prefix, including the delimiter
	Share        float64 `json:"share"`
	Keys         uint64  `json:"keys"`
	Bytes        uint64  `json:"bytes,omitempty"`
	Ops          uint64  `json:"ops,omitempty"`
	Type         string  `json:"type,omitempty"`
	Forever      uint64  `json:"keys_that_never_expire,omitempty"`
	ForeverBytes uint64  `json:"bytes_that_never_expire,omitempty"`
	Largest      uint64  `json:"largest_bytes,omitempty"`
	IdleSeconds  uint64  `json:"mean_idle_seconds,omitempty"`
	// The errors say by how much estimates may be wrong, in either direction.
	// ForeverError is that of the share of the keys that never expire.
	KeysError    float64 `json:"keys_error,omitempty"`
	BytesError   float64 `json:"bytes_error,omitempty"`
	OpsError     float64 `json:"ops_error,omitempty"`
	ForeverError float64 `json:"never_expire_share_error,omitempty"`
	Kinds        []*Node `json:"kinds,omitempty"`

	Total  prefixtree.Totals `json:"-"`
	role   prefixtree.Role
	weight uint64
	count  int // the number of kinds at or below the node
}

// NewReport ranks the kinds by a measure.
func NewReport(k *Counter, by keyset.Measure, s *keyset.Summary) *Report {
	return newReport(k.open().Tree(), k.plainPrefix(), by, by.Of(s.Keys, s.Bytes, s.KeyOps()))
}

// newReport ranks the kinds of a tree, with their shares of all.
func newReport(tree *prefixtree.Tree, prefix string, by keyset.Measure, all uint64) *Report {
	r := &Report{By: by.String(), Prefix: report.Printable(prefix), tree: tree, by: by, all: all}
	r.Tree = r.nodes(tree.Rows)
	r.Count = len(r.Kinds)
	slices.SortStableFunc(r.Kinds, heavierFirst)
	r.Tree = r.pruned(r.Tree, heaviest(r.Tree, maxKinds))
	return r
}

func heavierFirst(a, b *Node) int {
	return cmp.Or(cmp.Compare(b.weight, a.weight), cmp.Compare(b.Keys, a.Keys), cmp.Compare(a.Name, b.Name))
}

// nodes returns the nodes for some rows, and lists their kinds in r.Kinds.
func (r *Report) nodes(rows []*prefixtree.Row) []*Node {
	nodes := []*Node{}
	for _, row := range rows {
		n := r.node(report.Printable(row.Name), row.Role, row.Totals)
		n.Kinds = r.nodes(row.Rows)
		switch {
		case row.Role == prefixtree.Rest:
			n.Name = othersName
		case row.Role == prefixtree.Pattern, row.Role == prefixtree.Prefix && len(row.Rows) == 0:
			n.count = 1
			r.Kinds = append(r.Kinds, n)
		}
		for _, below := range n.Kinds {
			n.count += below.count
		}
		nodes = append(nodes, n)
	}
	slices.SortStableFunc(nodes, func(a, b *Node) int {
		return cmp.Or(cmp.Compare(a.role/prefixtree.Rest, b.role/prefixtree.Rest), heavierFirst(a, b))
	})
	return nodes
}

// node returns a node with the totals of a row.
func (r *Report) node(name string, role prefixtree.Role, t prefixtree.Totals) *Node {
	e := r.tree.Errors(&t)
	n := &Node{
		Name:         name,
		Keys:         t.Keys,
		Bytes:        t.Bytes,
		Ops:          t.Ops,
		Forever:      t.Forever,
		ForeverBytes: t.ForeverBytes,
		Largest:      t.Largest,
		KeysError:    e.Keys,
		BytesError:   e.Bytes,
		OpsError:     e.Ops,
		ForeverError: e.ForeverShare,
		Total:        t,
		role:         role,
		weight:       r.by.Of(t.Keys, t.Bytes, t.Ops),
	}
	if t.Type() != rdb.None {
		n.Type = t.Type().String()
	}
	n.IdleSeconds, _ = t.MeanIdle()
	n.Share = min(report.Share(n.weight, r.all), 1)
	r.Sampled = r.Sampled || e != prefixtree.Errors{}
	r.Error = max(r.Error, [...]float64{keyset.Keys: e.Keys, keyset.Bytes: e.Bytes, keyset.Ops: e.Ops}[r.by]/float64(max(r.all, 1)))
	return n
}

// heaviest returns the heaviest nodes of a tree, so many that at most limit of
// them have no other one below them.
func heaviest(tree []*Node, limit int) map[*Node]bool {
	type entry struct{ node, parent *Node }
	var all []entry
	var list func(nodes []*Node, parent *Node)
	list = func(nodes []*Node, parent *Node) {
		for _, n := range nodes {
			if n.role != prefixtree.Rest {
				all = append(all, entry{n, parent})
				list(n.Kinds, n)
			}
		}
	}
	list(tree, nil)
	slices.SortStableFunc(all, func(a, b entry) int { return cmp.Compare(b.node.weight, a.node.weight) }) // parents stay first
	chosen, divided := map[*Node]bool{}, map[*Node]bool{}
	for _, e := range all {
		switch {
		case e.parent != nil && !chosen[e.parent]:
			continue
		case e.parent != nil && !divided[e.parent]:
			if limit == 0 && 2*e.node.weight < e.parent.weight {
				continue // one of many says less than their prefix does
			}
		case limit == 0:
			continue
		default:
			limit--
		}
		chosen[e.node], divided[e.parent] = true, true
	}
	return chosen
}

// pruned returns copies of the chosen nodes, followed by one for all the others.
func (r *Report) pruned(nodes []*Node, chosen map[*Node]bool) []*Node {
	kept, others := []*Node{}, []*Node(nil)
	for _, n := range nodes {
		if !chosen[n] {
			others = append(others, n)
			continue
		}
		own := *n
		own.Kinds = nil
		if slices.ContainsFunc(n.Kinds, func(below *Node) bool { return chosen[below] }) {
			own.Kinds = r.pruned(n.Kinds, chosen)
		}
		kept = append(kept, &own)
	}
	if len(others) == 1 && len(others[0].Kinds) == 0 {
		return append(kept, others[0])
	}
	if len(others) > 0 {
		kept = append(kept, r.others(others))
	}
	return kept
}

// others returns a node with the totals of several.
func (r *Report) others(nodes []*Node) *Node {
	var total prefixtree.Totals
	count := 0
	for _, n := range nodes {
		total.Join(&n.Total)
		count += n.count
	}
	n := r.node(othersName, prefixtree.Rest, total)
	n.count = count
	return n
}

// IsPrefix reports whether the node stands for all keys that begin with its
// name, so that --prefix can show what is below it.
func (n *Node) IsPrefix() bool { return n.role == prefixtree.Prefix }

// IsOthers reports whether the node holds what its neighbours leave over, and
// has no name of its own.
func (n *Node) IsOthers() bool { return n.role == prefixtree.Rest }

// Leaves returns the nodes of a tree that have none below them, and so add up to the whole.
// parent is the name of the node above the tree, if there is one.
func Leaves(tree []*Node, parent string) (leaves []report.Pattern) {
	for _, n := range tree {
		if len(n.Kinds) > 0 {
			leaves = append(leaves, Leaves(n.Kinds, n.Name)...)
			continue
		}
		leaf := report.Pattern{
			Pattern: n.Name, Type: n.Type, Keys: n.Keys, Bytes: n.Bytes, Ops: n.Ops,
			Forever: report.Known(n.Forever, n.Total.Dated > 0), Margin: new(n.RelativeError()),
		}
		if n.IsOthers() && parent != "" {
			leaf.Pattern += " of " + parent
		}
		leaves = append(leaves, leaf)
	}
	return leaves
}
