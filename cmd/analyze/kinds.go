package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
)

// kinds counts keys by the form of their names, with a counter for each reading
// goroutine.
type kinds struct {
	prefix string // the value of --prefix
	list   []*template.Families
	parts  miners
}

func (k *kinds) survey() func(*keyset.Key) {
	own := template.NewFamilies(k.prefix)
	k.list = append(k.list, own)
	return own.Add
}

// visitPart adds the kinds of keys in a part file, which holds the results of
// an earlier run. The kinds are derived from the part's templates.
func (k *kinds) visitPart(f *partfile.File) error {
	if f.Templates == nil { // a part of slot statistics, or without names
		return nil
	}
	return k.parts.visitPart(f)
}

// joined merges all counters into one.
func (k *kinds) joined() *template.Families {
	all := template.NewFamilies(k.prefix)
	for _, one := range k.list {
		all.Join(one)
	}
	all.AddTemplates(k.parts.templates())
	return all
}

// The tree lists at most maxKinds kinds and sums up the rest as otherKindsName.
const (
	maxKinds       = 1000 // in JSON, CSV and HTML
	otherKindsName = "others"
)

// kindsReport holds the kinds of keys, with the load of each.
type kindsReport struct {
	By     string `json:"by"` // the measure of the shares: bytes, ops or keys
	Prefix string `json:"prefix,omitempty"`
	// Sampled is set if the numbers are estimates. The 95 % confidence
	// interval of every share is then at most ±Error.
	Sampled bool        `json:"sampled,omitempty"`
	Error   float64     `json:"share_error,omitempty"`
	Count   int         `json:"count"`
	Tree    []*kindNode `json:"tree"`

	kinds []*kindNode // all kinds without the groups, the heaviest first
	by    keyset.Measure
	all   uint64 // the load of all kinds
}

// kindNode is a kind of keys, or a group of kinds whose names share a prefix.
type kindNode struct {
	Name         string      `json:"name"` // for a group, the common prefix, including the delimiter
	Share        float64     `json:"share"`
	Keys         uint64      `json:"keys"`
	Bytes        uint64      `json:"bytes,omitempty"`
	Ops          uint64      `json:"ops,omitempty"`
	Type         string      `json:"type,omitempty"`
	Forever      uint64      `json:"keys_that_never_expire,omitempty"`
	ForeverBytes uint64      `json:"bytes_that_never_expire,omitempty"`
	Largest      uint64      `json:"largest_bytes,omitempty"`
	Kinds        []*kindNode `json:"kinds,omitempty"`
	ID           string      `json:"-"` // the anchor of the node's row in the HTML page

	total  template.Family // for a group, the sums over its kinds
	weight uint64
}

// newKinds ranks the kinds by a measure.
func newKinds(k *kinds, by keyset.Measure, s *keyset.Summary) *kindsReport {
	joined := k.joined()
	families := joined.List()
	r := &kindsReport{By: by.String(), Prefix: k.prefix, Sampled: joined.Sampled(), Count: len(families), Tree: []*kindNode{}, by: by, all: by.Of(s.Keys, s.Bytes, s.Ops)}
	if r.Sampled {
		r.all = lists.SumOf(families, func(f template.Family) uint64 { return by.Of(f.Keys, f.Bytes, f.Ops) })
		r.Error = normal95 * 0.5 / math.Sqrt(max(float64(r.all)/keyset.SurveyStep, 1))
	}
	for _, f := range families {
		r.kinds = append(r.kinds, r.node(printable(k.prefix+f.Name), f))
	}
	slices.SortStableFunc(r.kinds, func(a, b *kindNode) int { return cmp.Compare(b.weight, a.weight) })
	r.Tree = r.group(r.kinds[:min(len(r.kinds), maxKinds)], len(printable(k.prefix)))
	if len(r.kinds) > maxKinds {
		r.Tree = append(r.Tree, r.sum(otherKindsName, r.kinds[maxKinds:]))
	}
	return r
}

// node returns a node with the totals of a family.
func (r *kindsReport) node(name string, f template.Family) *kindNode {
	n := &kindNode{Name: name, Keys: f.Keys, Bytes: f.Bytes, Ops: f.Ops, Forever: f.Forever, ForeverBytes: f.ForeverBytes, Largest: f.Largest, total: f}
	if f.Type != rdb.None {
		n.Type = f.Type.String()
	}
	n.weight = r.by.Of(f.Keys, f.Bytes, f.Ops)
	n.Share = shareOf(n.weight, r.all)
	return n
}

// sum returns a node with the totals of several kinds.
func (r *kindsReport) sum(name string, kinds []*kindNode) *kindNode {
	var total template.Family
	for _, k := range kinds {
		total.Join(&k.total)
	}
	return r.node(name, total)
}

// group arranges kinds in a tree by the words of their names, and returns the
// top of the tree. All names share a prefix, and the common argument is
// its length. A group with a single member is replaced by that member.
func (r *kindsReport) group(kinds []*kindNode, common int) []*kindNode {
	byWord := map[string][]*kindNode{}
	var order []string // the words, ordered by the heaviest kind of each
	for _, k := range kinds {
		word := template.WordAt(k.Name, common)
		if byWord[word] == nil {
			order = append(order, word)
		}
		byWord[word] = append(byWord[word], k)
	}
	var nodes []*kindNode
	for _, word := range order {
		members := byWord[word]
		below := members
		if len(members) > 1 {
			below = r.group(members, common+len(word))
		}
		if len(below) == 1 {
			nodes = append(nodes, below[0])
			continue
		}
		n := r.sum(members[0].Name[:common+len(word)], members)
		n.Kinds = below
		nodes = append(nodes, n)
	}
	slices.SortStableFunc(nodes, func(a, b *kindNode) int { return cmp.Compare(b.weight, a.weight) })
	return nodes
}

// section returns the table of the heaviest kinds.
func (r *kindsReport) section(top int) human.Section {
	title := map[string]string{"bytes": "What takes the memory", "ops": "What is requested", "keys": "What the keys are"}[r.By]
	if r.Prefix != "" {
		title += " below " + r.Prefix
	}
	s := human.Section{Title: title}
	if len(r.kinds) == 0 {
		s.Lead = human.Say("No key has this prefix.")
		return s
	}
	shown := map[*kindNode]bool{}
	for _, k := range r.kinds[:min(top, len(r.kinds))] {
		shown[k] = true
	}
	t := human.NewTable("kind of key", "share", "keys", "each", "type", "never expire").Names(0).Texts(4)
	add := func(name string, n *kindNode) {
		t.Add(name, human.Percent(n.Share), human.Count(n.Keys), n.Each(), n.Type, n.Never())
	}
	var walk func(nodes []*kindNode, indent string)
	walk = func(nodes []*kindNode, indent string) {
		for _, n := range nodes {
			switch kinds := n.among(shown); {
			case len(kinds) == 0:
			case len(n.Kinds) > 0 && len(kinds) == 1 && kinds[0].weight >= n.weight*9/10: // the group has nearly the same load as its only kind in the table
				walk(n.Kinds, indent)
			default:
				add(indent+shorten(n.Name), n)
				walk(n.Kinds, indent+"  ")
			}
		}
	}
	walk(r.Tree, "")
	if rest := r.kinds[min(top, len(r.kinds)):]; len(rest) > 0 {
		n := r.sum("", rest)
		add(fmt.Sprintf("(%s)", human.Counted(len(rest), "other kind")), n)
	}
	s.Table = t.WithoutEmpty()
	if r.Sampled {
		s.Notes = human.Say(fmt.Sprintf("Shares are from a sample of the keys, within ± %s.", human.Percent(r.Error)))
	}
	return s
}

// among returns the kinds at or below n that are in set.
func (n *kindNode) among(set map[*kindNode]bool) (kinds []*kindNode) {
	if set[n] {
		return []*kindNode{n}
	}
	for _, k := range n.Kinds {
		kinds = append(kinds, k.among(set)...)
	}
	return kinds
}

// addKinds adds a row for each kind and group in a tree.
func (s *sheetRows) addKinds(tree []*kindNode) {
	for _, n := range tree {
		s.add(map[string]string{
			"kind": "prefix", "name": human.SheetText(n.Name), "keys": formatUint(n.Keys), "bytes": formatUint(n.Bytes), "ops": formatUint(n.Ops), "value": formatFloat(n.Share),
			"never_expire": formatUint(n.Forever),
		})
		s.addKinds(n.Kinds)
	}
}

// shellWord quotes a text if a shell would not read it as one word.
func shellWord(text string) string {
	if text != "" && !strings.ContainsAny(text, " \t\n*?[]<>'\"$&;|\\(){}!#~`") {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
