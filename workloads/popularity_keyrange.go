package workloads

import "math"

func init() {
	implementations[KeyRange] = implementation{build: newKeyRanges, validate: validateKeyRange}
}

// keyRanges divides the keys into ranges of neighbours, as in RocksDB's mixgraph
// (Cao et al., FAST 2020). The weight of a range is the sum of two exponential
// terms of its rank, from 1. The ranges are arranged in random order.
type keyRanges struct {
	keys      uint64
	rangeKeys uint64 // number of keys in a range; the last may have fewer
	ranges    choice // draws a range by its position
}

func newKeyRanges(spec distributionSpec) distribution {
	keys := uint64(spec.keys)
	weights := rangeWeights(spec.Terms, min(spec.Ranges, spec.keys))
	rangeKeys := (keys + uint64(len(weights)) - 1) / uint64(len(weights))
	used := (keys + rangeKeys - 1) / rangeKeys // the last ranges may be empty
	order := newScatter(int64(used), spec.seed, spec.number)
	placed := make([]float64, used)
	for rank := range used {
		at := rank
		if !spec.InOrder {
			at = order.of(rank)
		}
		placed[at] = weights[rank]
	}
	return &keyRanges{keys: keys, rangeKeys: rangeKeys, ranges: newChoice(placed)}
}

func (k *keyRanges) draw(r *random, _ *cursor, _, _ int64) int64 {
	first := uint64(k.ranges.draw(r)) * k.rangeKeys
	return int64(first + r.below(min(k.rangeKeys, k.keys-first)))
}

func (k *keyRanges) weights() []float64 {
	weights := make([]float64, k.keys)
	for i, share := range k.ranges.shares() {
		first := uint64(i) * k.rangeKeys
		end := min(first+k.rangeKeys, k.keys)
		for key := first; key < end; key++ {
			weights[key] = share / float64(end-first)
		}
	}
	return weights
}

// rangeWeights returns the weights a·exp(b·i) + c·exp(d·i) of the ranges i,
// from 1. It replaces a negative weight with 0.
func rangeWeights(terms []float64, ranges int64) []float64 {
	weights := make([]float64, ranges)
	for i := range weights {
		x := float64(i + 1)
		weights[i] = max(terms[0]*math.Exp(terms[1]*x)+terms[2]*math.Exp(terms[3]*x), 0)
	}
	return weights
}

// validateKeyRange checks the fields of key-range popularity.
func validateKeyRange(f *Faults, at string, p *Popularity) {
	if p.Ranges < 1 || p.Ranges > MaxKeyRanges {
		f.add(at+".key_ranges", "is %d; want the number of ranges to divide the keys into, 1 to %d", p.Ranges, MaxKeyRanges)
		return
	}
	if len(p.Terms) != 4 {
		f.add(at+".terms", "has %d numbers; want [a, b, c, d] of a·exp(b·i) + c·exp(d·i)", len(p.Terms))
		return
	}
	for _, t := range p.Terms {
		if math.IsNaN(t) || math.Abs(t) > maxTerm {
			f.add(at+".terms", "has %v; want numbers from %g to %g", t, -maxTerm, maxTerm)
			return
		}
	}
	first := rangeWeights(p.Terms, 1)[0] // only the first weight must be positive; the weights of the other ranges may be 0
	f.addIf(!(first > 0) || math.IsInf(first, 1), at+".terms", "make the weight of the first range %v; want one above 0", first)
	for _, weight := range rangeWeights(p.Terms, p.Ranges) {
		if weight > maxWeight || math.IsNaN(weight) {
			f.add(at+".terms", "give a range a weight of %g, the limit is %g", weight, maxWeight)
			return
		}
	}
}

// maxTerm is the largest absolute value of a term of key-range.
const maxTerm = 1e6
