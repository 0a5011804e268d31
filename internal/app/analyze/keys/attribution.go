package keys

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// attributionReport explains why one node has the largest load by a measure.
type attributionReport struct {
	By string `json:"by"`
	rebalance.Attribution
	// Keys, Tags and Templates list the contributors whose load on this
	// node most exceeds the node's fair share of that load.
	Keys      []contributor `json:"keys,omitempty"`
	Tags      []contributor `json:"tags,omitempty"`
	Templates []contributor `json:"templates,omitempty"`
	// Floors reports whether there were too many keys or tags to count each
	// one exactly. The report then treats the load of the lighter ones as
	// random variation.
	Floors       bool          `json:"floors,omitempty"`
	heavy        []contributor // all heavy keys of the node
	beyondChance bool          // the excess is larger than random hashing would explain
}

// isNotable reports whether the fullest node is far enough above the mean for
// the report to explain why.
func (a *attributionReport) isNotable() bool {
	return a.beyondChance || a.MaxOverMean-1 > notableExcess
}

// contributor is a key, hash tag or template with load on the fullest node.
type contributor struct {
	Name     string  `json:"name"`
	Load     uint64  `json:"load"`    // on the node
	Mean     float64 `json:"of_mean"` // the excess over the fair share, as a fraction of the mean node's load
	SlotBits int     `json:"slot_bits,omitempty"`
	node     int     // for keys and hash tags: the node that holds them
}

const (
	bigKeys  = "big keys"
	hotKeys  = "hot keys"
	hashTags = "hash tags"
)

// A key is heavy in two cases. Either its load is at least 1/heavyDivisor of the
// mean node's load, and at least heavyKeyFactor times the mean key's load. Or its
// load is at least 1/obviousDivisor of the mean node's load; this matters if there
// are so few keys that none is far above the mean key.
const (
	heavyDivisor   = 1000
	heavyKeyFactor = 10
	obviousDivisor = 20
)

// maxContributors limits each of the report's lists of keys, hash tags and
// templates.
const maxContributors = 5

// If the fullest node is above the mean by at least notableExcess, the report
// gives reasons, even if random hashing can cause such an excess. Another
// possible cause is that the nodes have different numbers of slots.
const notableExcess = 0.02

// attribute finds the causes of the fullest node's load, for each measure.
func (r *Report) attribute(s *keyset.Summary, o *Options, mined []*template.Template) {
	if len(o.Owners.Nodes) < 2 || s.Keys == 0 {
		return
	}
	owner := func(id sketch.ID, _ string, _ bool) int { return o.Owners.Owner(slot.DefaultCount.FromCRC(id.CRC())) }
	for _, skew := range r.Skew.known() {
		loads := lists.Map(r.Nodes, func(n nodeReport) uint64 { return skew.measure.Of(n.Keys, n.Bytes, n.Ops) })
		a := attributionOf(s, skew.measure, &nodeLoads{owner, loads, slices.Clone(loads)}, r.slotsByNode(), mined)
		a.beyondChance = a.MaxOverMean > skew.BandHigh
		r.Attribution = append(r.Attribution, a)
	}
}

// attributionBy returns the causes of the fullest node's load by a measure, or nil
// if there are none.
func (r *Report) attributionBy(m keyset.Measure) *attributionReport {
	for i := range r.Attribution {
		if r.Attribution[i].By == m.String() {
			return &r.Attribution[i]
		}
	}
	return nil
}

// holder returns the node or thread that holds a key, or all keys of a hash tag. It returns
// slot.NoOwner if there is none.
type holder func(id sketch.ID, text string, isTag bool) int

// nodeLoads holds the load of each node or thread by one measure.
type nodeLoads struct {
	holder holder
	loads  []uint64
	left   []uint64 // the part of each node's load that is not yet attributed to a cause
}

// assign attributes the load of a key or hash tag on a node to a cause, and returns it. It is
// capped at the part of the node's load that other causes do not yet explain.
func (n *nodeLoads) assign(node int, load uint64, cause []uint64) (taken uint64) {
	if node == slot.NoOwner {
		return 0
	}
	taken = min(load, n.left[node])
	n.left[node] -= taken
	cause[node] += taken
	return taken
}

// attributionOf explains the load of the fullest node by one measure.
// Node i owns owned[i] slots.
func attributionOf(s *keyset.Summary, m keyset.Measure, n *nodeLoads, owned []int, mined []*template.Template) attributionReport {
	total := lists.Sum(n.loads)
	r := attributionReport{By: m.String(), Floors: s.Tags.Error() > 0 || m == keyset.Ops && s.Heavy.OpsError > 0}
	// excess returns by how much a load on a node exceeds the node's fair
	// share of that load, divided by the mean node's load.
	excess := func(node int, load, onNode float64) float64 {
		return (onNode - load*float64(owned[node])/float64(lists.Sum(owned))) / (float64(total) / float64(len(owned)))
	}
	found := n.heavyLoads(s, m, total)
	left := float64(lists.Sum(n.left))
	draws := int64(left)
	if m != keyset.Keys {
		squares := []float64{0, s.ByteSquares, s.OpSquares}[m]
		light := float64(total) - found.heavySum
		draws = rebalance.EffectiveDraws(light, squares-found.heavySquares)
		if light > 0 {
			draws = int64(float64(draws) * left / light)
		}
		if s.LoggedOps > 0 {
			draws = 0 // the operations in a log depend on each other
		}
	}
	r.Attribution = rebalance.Attribute(n.loads, owned, found.causes, draws)
	onNode := func(all []contributor) (here []contributor) {
		for _, w := range all {
			if w.node == r.Node {
				w.Mean = excess(r.Node, float64(w.Load), float64(w.Load))
				here = append(here, w)
			}
		}
		return heaviestFirst(here)
	}
	r.Keys = onNode(found.keys)
	r.heavy = slices.DeleteFunc(found.keys, func(k contributor) bool { return k.node != r.Node })
	r.Tags = onNode(found.tags)
	for _, t := range mined {
		byNode := t.ByOwner[m]
		if byNode == nil || t.Keys < 2 {
			continue
		}
		r.Templates = append(r.Templates,
			contributor{
				report.Printable(t.Text), byNode[r.Node], excess(r.Node, float64(lists.Sum(byNode)), float64(byNode[r.Node])),
				t.Span.SlotBits(), r.Node,
			})
	}
	r.Templates = heaviestFirst(r.Templates)
	return r
}

// heavyLoads holds the heavy keys and the hash tags by name, and the load that
// they cause on each node.
type heavyLoads struct {
	causes     []rebalance.Cause
	keys, tags []contributor
	// heavySum and heavySquares are the sum and the sum of squares of the
	// heavy keys' loads.
	heavySum, heavySquares float64
}

func (n *nodeLoads) heavyLoads(s *keyset.Summary, m keyset.Measure, total uint64) (found heavyLoads) {
	inTag := map[sketch.ID]uint64{} // the load of a tag's heavy keys
	ofTag := map[sketch.ID]uint64{} // the load of all its keys
	tags := s.Tags.Top(s.Tags.Len())
	for _, tag := range tags {
		if n.holder(tag.ID, tag.Text, true) != slot.NoOwner {
			ofTag[tag.ID] = m.Of(tag.Keys, tag.Bytes, tag.Ops)
		}
	}
	mean := float64(total) / float64(len(n.loads))
	least := min(max(mean/heavyDivisor, heavyKeyFactor*float64(total)/float64(max(s.Keys, 1))), mean/obviousDivisor)
	if m != keyset.Keys {
		c := rebalance.Cause{Name: []string{"", bigKeys, hotKeys}[m], Loads: make([]uint64, len(n.loads))}
		for _, k := range s.Heavy.By(m) {
			load := k.Load(m)
			if float64(load) < least {
				break
			}
			if 2*load < ofTag[k.Tag] {
				continue // it is the tag that brings such keys together
			}
			node := n.holder(k.ID, k.Text, false)
			taken := n.assign(node, load, c.Loads)
			found.keys = append(found.keys, contributor{Name: keyName(&k), Load: taken, node: node})
			found.heavySum += float64(taken)
			found.heavySquares += float64(taken) * float64(taken)
			if k.Tag != 0 {
				inTag[k.Tag] += taken
			}
		}
		found.causes = append(found.causes, c)
	}
	c := rebalance.Cause{Name: hashTags, Loads: make([]uint64, len(n.loads))}
	for _, tag := range tags {
		if tag.Keys < 2 {
			continue // a tag that only one key has does not bring keys together
		}
		load := m.Of(tag.Keys, tag.Bytes, tag.Ops)
		load -= min(load, inTag[tag.ID])
		node := n.holder(tag.ID, tag.Text, true)
		taken := n.assign(node, load, c.Loads)
		name := "{" + report.Printable(tag.Text) + "}"
		if tag.Text == "" {
			name = report.Unnamed(tag.ID)
		}
		found.tags = append(found.tags, contributor{Name: name, Load: taken, node: node})
	}
	found.causes = append(found.causes, c)
	return found
}

// keyName returns the name of a heavy key for a report.
func keyName(k *keyset.HeavyKey) string {
	if k.Unnamed {
		return report.Unnamed(k.ID)
	}
	return report.Printable(k.Text)
}

// heaviestFirst returns up to maxContributors entries, in descending order of
// excess over their fair share.
func heaviestFirst(all []contributor) []contributor {
	slices.SortStableFunc(all, func(a, b contributor) int {
		return cmp.Or(cmp.Compare(b.Mean, a.Mean), strings.Compare(a.Name, b.Name))
	})
	return all[:min(len(all), maxContributors)]
}

// attributionSections returns a section for each measure by which the fullest
// node has a notable excess.
func (r *Report) attributionSections() (all []human.Section) {
	for _, a := range r.Attribution {
		if a.isNotable() && len(a.Parts) > 0 {
			all = append(all, a.section(r.Nodes[a.Node].name()))
		}
	}
	return all
}

func (a *attributionReport) section(node string) human.Section {
	t := human.NewTable("cause", "excess "+a.By, "of the mean node", "slot skew without it").Named("causes")
	ordered := slices.Clone(a.Parts)
	slices.SortStableFunc(ordered, func(x, y rebalance.LoadPart) int { return cmp.Compare(y.Mean, x.Mean) })
	for _, p := range ordered {
		if math.Abs(p.Mean) < minShownExcess {
			continue
		}
		t.Put(human.Shown(p.Cause).With("metric", a.By).With("node", node).With("cause", p.Cause), human.Value("excess", p.Load, signed),
			human.Value("excess_ratio", p.Mean, human.Change), human.Value("skew_without_ratio", p.Without, human.Ratio))
	}
	t.Add("together", signed(lists.SumOf(a.Parts, func(p rebalance.LoadPart) float64 { return p.Load })),
		human.Change(a.MaxOverMean-1), "")
	s := human.Section{Title: fmt.Sprintf("Why node %s is the fullest by %s", node, a.By), Table: t}
	s.Notes = contributorNotes(a.Keys, a.Tags, a.Templates)
	if a.NoiseDeviation > 0 {
		s.Notes = append(s.Notes,
			human.Item(fmt.Sprintf("hash noise is ± %s on a typical node (one standard deviation)",
				human.Percent(a.NoiseDeviation))))
	}
	if a.Floors {
		s.Notes = append(s.Notes,
			human.Item("there were too many tags or keys to count each: hash noise includes the effect of the lighter ones"))
	}
	return s
}

// contributorNotes returns a line for each kind of contributor that adds to an excess.
func contributorNotes(keys, tags, patterns []contributor) (notes []human.Line) {
	for _, named := range []struct {
		what string
		list []contributor
	}{{"keys", keys}, {"tags", tags}, {"key patterns", patterns}} {
		var parts []string
		for _, w := range named.list {
			if w.Mean <= 0 {
				break
			}
			text := fmt.Sprintf("%s %s", report.Shorten(w.Name), human.Change(w.Mean))
			if named.what == "key patterns" && w.SlotBits < fullRank {
				text += fmt.Sprintf(" (reaches only %s)", human.Counted(1<<w.SlotBits, "slot"))
			}
			parts = append(parts, text)
		}
		if len(parts) > 0 {
			notes = append(notes,
				human.Item(fmt.Sprintf("%s that cause the most: %s", named.what, strings.Join(parts, ", "))))
		}
	}
	return notes
}

// minShownExcess is the smallest excess to show, as a fraction of the mean node's load.
const minShownExcess = 0.0005

// fullRank is the number of slot bits with which a template can reach all 2^14
// slots.
const fullRank = 14

// signed returns a rounded number with its sign.
func signed(x float64) string {
	sign := "+"
	if math.Round(x) < 0 {
		sign = "−"
	}
	return sign + human.Count(uint64(math.Round(math.Abs(x))))
}
