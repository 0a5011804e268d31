package keys

import (
	"cmp"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/keys/template"
)

// This file decides what is named as the cause of a skew, for nodes and for threads alike.

// placement holds the load of each node or thread by one measure.
type placement struct {
	holder holder
	loads  []uint64
	owned  []int // the slots of each node; equal numbers if they are unknown
}

// An excess is unusual if it is chanceMargin times as large as chance makes it without the units
// that stand out. At the edge of the 95 % band itself, that would be one random keyset in 40.
const chanceMargin = 1.5

// Hashing cannot spread fewer than fewKeys keys evenly over the nodes.
const fewKeys = 1000

// explain returns the skew by one measure, and its causes.
func (p *placement) explain(s *keyset.Summary, m keyset.Measure, mined []*template.Template) (rebalance.NodeSkew, attributionReport) {
	total := lists.Sum(p.loads)
	all := unitsOf(s, m, p.holder)
	skew := p.skew(p.owned, rebalance.EffectiveDraws(float64(m.Of(s.Keys, s.Bytes, s.Ops)), all.squares))
	if total == 0 || len(p.loads) < 2 {
		return skew, attributionReport{By: m.String(), Cause: "chance"}
	}
	outstanding := all.outstanding(skew.Fullest, len(p.loads))
	lightSquares := max(0, all.squares-lists.SumOf(outstanding, func(u unit) float64 { return square(u.load) }))
	a := p.attribute(s, m, all.known, outstanding, lightSquares, mined)
	a.beyondChance = skew.MaxOverMean > skew.BandHigh
	unusual := a.isNotable() && skew.MaxOverMean-1 > chanceMargin*p.chanceExcess(lightSquares)
	var named []unit
	if a.isNotable() {
		named = p.findCause(&a, m, outstanding, unusual)
	}
	if len(named) > 0 { // a cause is no part of chance
		whole := m.Of(s.Keys, s.Bytes, s.Ops)
		ofEqualKeys := min(all.squares, square(whole)/float64(max(s.Keys, 1)))
		left := all.squares - lists.SumOf(named, func(u unit) float64 { return square(u.load) })
		skew = p.skew(p.owned, rebalance.EffectiveDraws(float64(whole), max(left, ofEqualKeys)))
		a.beyondChance = skew.MaxOverMean > skew.BandHigh
	}
	switch {
	case a.kind != "":
	case a.beyondChance || unusual || (a.isNotable() && skew.MaxOverMean-1 > p.chanceExcess(all.squares)): // the band includes unequal slots
		a.Cause = "no single cause"
	case a.isNotable() && s.Keys < fewKeys:
		a.Cause = "there are few keys"
	default:
		a.Cause = "chance"
	}
	if m == keyset.Ops && s.LoggedOps > 0 && !a.beyondChance { // a longer log would show the same
		a.beyondChance = skew.MaxOverMean > p.skew(p.owned, drawsOf(s, m)).BandHigh
	}
	return skew, a
}

func (p *placement) skew(owned []int, draws int64) rebalance.NodeSkew {
	return rebalance.SkewOfNodes(lists.Map(p.loads, func(load uint64) float64 { return float64(load) }), owned, draws)
}

// chanceExcess returns how far above the mean chance puts the fullest of equal nodes, if only units
// with a certain sum of squares fall at random.
func (p *placement) chanceExcess(squares float64) float64 {
	const maxDraws = 1e15 // for a sum that is 0
	total := lists.Sum(p.loads)
	draws := rebalance.EffectiveDraws(float64(total), max(squares, square(total)/maxDraws))
	return p.skew(equalSlots(len(p.loads)), draws).BandHigh - 1
}

func equalSlots(nodes int) []int { return slices.Repeat([]int{1}, nodes) }

// findCause sets the cause to the largest part without which at least half of the excess goes,
// if there is one. It returns the units that this blames. Almost anything halves a small excess, so
// unless that is unusual, the cause must be evident: notably more slots, or half a node's load in one unit.
func (p *placement) findCause(a *attributionReport, m keyset.Measure, outstanding []unit, unusual bool) (named []unit) {
	halfNode := lists.Sum(p.loads) / uint64(2*len(p.loads))
	halves := func(without float64) bool { return 2*(without-1) <= a.MaxOverMean-1 }
	for _, part := range a.largestFirst() {
		if part.Cause == rebalance.Ownership && (unusual || part.Mean > notableExcess) && halves(part.Without) {
			a.kind = part.Cause
			a.Cause = "it owns more slots"
			a.without = part.Without
			return nil
		} else if part.Cause == rebalance.Ownership || part.Cause == rebalance.Noise {
			continue
		}
		isTag := part.Cause == hashTags
		loadOf := func(u unit) uint64 {
			if isTag {
				return u.load
			}
			return u.key.Load(m)
		}
		without := func(some []unit) float64 {
			taken := make([]uint64, len(p.loads))
			for _, u := range some {
				taken[u.node] = min(p.loads[u.node], lists.AddUp(taken[u.node], loadOf(u)))
			}
			return rebalance.SkewWithout(p.loads, taken, p.owned)
		}
		named = slices.DeleteFunc(slices.Clone(outstanding), func(u unit) bool { return (isTag && u.tag == nil) || (!isTag && u.key == nil) })
		here := slices.DeleteFunc(slices.Clone(named), func(u unit) bool { return u.node != a.Node })
		slices.SortStableFunc(here, func(x, y unit) int { return cmp.Compare(loadOf(y), loadOf(x)) })
		if len(here) == 0 || (!unusual && loadOf(here[0]) < halfNode) {
			continue
		}
		alone, together := halves(without(here[:1])), halves(without(named))
		hasPeer := len(here) > 1 && loadOf(here[1]) > loadOf(here[0])/4
		others := ""
		switch {
		case together && (hasPeer || !alone):
			others = " and others"
		case alone:
			named = here[:1]
		default:
			continue
		}
		a.kind = part.Cause
		a.without = without(named)
		a.first = contributor{Load: loadOf(here[0])}
		if isTag {
			a.first.Name = tagName(here[0].tag)
			a.Cause = "the hash tag " + report.Shorten(a.first.Name) + others
		} else {
			a.first.Name = keyName(here[0].key)
			a.Cause = "the key " + report.Shorten(a.first.Name) + others
		}
		return named
	}
	return nil
}
