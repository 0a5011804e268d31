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
	"slotbench/internal/keys/template"
	"slotbench/internal/text/human"
)

// attributionReport explains why one node has the largest load by a measure.
type attributionReport struct {
	By string `json:"by"`
	// Cause names what explains at least half of the excess, or says that nothing does.
	Cause string `json:"cause"`
	// SecondCause names another key or hash tag that adds nearly as much to its node as the one in Cause.
	SecondCause string `json:"second_cause,omitempty"`
	// Largest is set if Cause is neither chance nor a certain key, tag or share of the slots.
	Largest *largestUnit `json:"largest,omitempty"`
	rebalance.Attribution
	// Keys, Tags and Templates list the contributors whose load on this
	// node most exceeds the node's fair share of that load. Keys and tags
	// that are like many others count as hash noise, and only JSON lists them.
	Keys      []contributor `json:"keys,omitempty"`
	Tags      []contributor `json:"tags,omitempty"`
	Templates []contributor `json:"templates,omitempty"`
	// Floors reports whether there were too many keys or tags to count each
	// one exactly. The report then treats the load of the lighter ones as
	// random variation.
	Floors       bool          `json:"floors,omitempty"`
	heavy        []contributor // all heavy keys of the node
	heavyTags    []contributor // the hash tags of the node that stand out
	withoutTags  float64       // the skew without all hash tags, also those that do not stand out
	beyondChance bool          // the excess is larger than random hashing would explain
	kind         string        // the part that Cause names; "" for none
	first        contributor   // the key or hash tag that it names
	second       string        // the name in SecondCause
	isElsewhere  bool          // second is on another node
	hasFurther   bool          // Cause includes others than first and second
	without      float64       // the skew without that, or without all like it if that is lower
	withoutFirst float64       // if that is a hash tag: the skew without it alone
	otherTags    []string      // the hash tags like it, on any node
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

// maxContributors limits each of the report's lists of keys, hash tags and
// templates.
const maxContributors = 5

// If the fullest node is above the mean by at least notableExcess, the report
// gives reasons, even if random hashing can cause such an excess. Another
// possible cause is that the nodes have different numbers of slots.
const notableExcess = 0.02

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

// attribute divides the excess of the fullest node among the units that stand out and all others, whose
// squared loads add up to lightSquares.
func (p *placement) attribute(s *keyset.Summary, m keyset.Measure, known, outstanding []unit, lightSquares float64, mined []*template.Template) attributionReport {
	r := attributionReport{By: m.String(), Floors: s.Tags.Error() > 0 || (m == keyset.Ops && s.Heavy.OpsError > 0)}
	left := slices.Clone(p.loads)
	ofKeys := rebalance.Cause{Name: []string{"", bigKeys, hotKeys}[m], Loads: make([]uint64, len(left))}
	ofTags := rebalance.Cause{Name: hashTags, Loads: make([]uint64, len(left))}
	take := func(c rebalance.Cause, name string, node int, load uint64) contributor {
		load = min(load, left[node])
		left[node] -= load
		c.Loads[node] += load
		return contributor{Name: name, Load: load, node: node}
	}
	var keys, tags []contributor
	for _, u := range outstanding {
		if u.key != nil {
			keys = append(keys, take(ofKeys, keyName(u.key), u.node, u.key.Load(m)))
			u.load -= u.key.Load(m)
		}
		if u.tag != nil {
			tags = append(tags, take(ofTags, tagName(u.tag), u.node, u.load))
		}
	}
	causes := []rebalance.Cause{ofKeys, ofTags}
	if m == keyset.Keys {
		causes = causes[1:]
	}
	r.Attribution = rebalance.Attribute(p.loads, p.owned, causes, rebalance.EffectiveDraws(float64(lists.Sum(left)), lightSquares))

	// excess returns by how much a load on the fullest node exceeds the node's fair
	// share of that load, divided by the mean node's load.
	fair, mean := float64(p.owned[r.Node])/float64(lists.Sum(p.owned)), float64(lists.Sum(p.loads))/float64(len(p.loads))
	excess := func(load, onNode uint64) float64 { return (float64(onNode) - float64(load)*fair) / mean }
	onNode := func(all []contributor) (here []contributor) {
		for _, w := range all {
			if w.node == r.Node {
				w.Mean = excess(w.Load, w.Load)
				here = append(here, w)
			}
		}
		return here
	}
	r.heavy = onNode(keys)
	r.heavyTags = onNode(tags)
	tagged := make([]uint64, len(p.loads))
	for _, u := range known {
		if u.key != nil && u.node == r.Node {
			r.Keys = append(r.Keys, contributor{Name: keyName(u.key), Load: u.key.Load(m), node: u.node})
		}
		if u.tag != nil && u.node == r.Node {
			r.Tags = append(r.Tags, contributor{Name: tagName(u.tag), Load: u.load, node: u.node})
		}
		if u.tag != nil {
			tagged[u.node] = min(p.loads[u.node], lists.AddUp(tagged[u.node], u.load))
		}
	}
	r.Keys = heaviestFirst(onNode(r.Keys))
	r.Tags = heaviestFirst(onNode(r.Tags))
	r.withoutTags = rebalance.SkewWithout(p.loads, tagged, p.owned)
	for _, t := range mined {
		if t.ByOwner[m] != nil && t.Keys > 1 {
			byNode := lists.Map(t.ByOwner[m], func(load float64) uint64 { return uint64(math.Round(load)) })
			r.Templates = append(r.Templates,
				contributor{report.Printable(t.Text), byNode[r.Node], excess(lists.Sum(byNode), byNode[r.Node]), t.Span.SlotBits(), r.Node})
		}
	}
	r.Templates = heaviestFirst(r.Templates)
	return r
}

// largestFirst returns the parts in descending order of their excess.
func (a *attributionReport) largestFirst() []rebalance.LoadPart {
	return slices.SortedStableFunc(slices.Values(a.Parts), func(x, y rebalance.LoadPart) int { return cmp.Compare(y.Mean, x.Mean) })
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
	for _, p := range a.largestFirst() {
		if math.Abs(p.Mean) < minShownExcess {
			continue
		}
		t.Put(human.Shown(p.Cause).With("metric", a.By).With("node", node).With("cause", p.Cause), human.Value("excess", p.Load, signed),
			human.Value("excess_ratio", p.Mean, human.Change), human.Value("skew_without_ratio", p.Without, human.Ratio))
	}
	t.Add("together", signed(lists.SumOf(a.Parts, func(p rebalance.LoadPart) float64 { return p.Load })),
		human.Change(a.MaxOverMean-1), "")
	s := human.Section{Title: fmt.Sprintf("Why node %s is the fullest by %s", node, a.By), Table: t}
	s.Notes = contributorNotes(heaviestFirst(a.heavy), heaviestFirst(a.heavyTags), a.Templates)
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
