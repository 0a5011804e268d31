package workloads

import (
	"cmp"
	"math"

	"slotbench/internal/base/lists"
)

// popularity draws which key of a family the next request uses. All streams share
// it, and it never changes; each stream keeps its position in a cursor.
type popularity struct {
	kind    popularityKind
	keys    uint64
	zipf    zipf
	inOrder bool
	scatter scatter
	hotKeys uint64  // hotspot: number of hot keys
	hotHits float64 // hotspot: share of the requests that hot keys get

	scale     float64 // exponential: the mean rank
	ranges    choice  // key-range: draws a range by its position
	rangeKeys uint64  // key-range: number of keys in a range
	gaussian  gaussian
}

type popularityKind uint8

const (
	uniformly popularityKind = iota
	byZipf
	inSequence
	byHotspot
	byLatest
	byKeyRange
	byExponential
	byGaussian
	byScrambledZipf
)

// cursor is the position of one stream in one family.
type cursor struct {
	next     int64 // sequential: number of keys drawn so far
	inserted int64 // number of keys inserted so far

	// For recent operations: the number of writes so far, and a ring of their keys.
	writes  int64
	written *[maxRecent]int64
}

// newPopularity compiles a validated Popularity.
func newPopularity(p Popularity, keys int64, seed, number uint64) popularity {
	c := popularity{keys: uint64(keys), inOrder: p.InOrder}
	exponent := lists.ValueOr(p.Exponent, DefaultExponent)
	switch p.Kind {
	case Zipf:
		c.kind, c.zipf = byZipf, newZipf(keys, exponent)
	case ScrambledZipf:
		c.kind = byScrambledZipf
	case Latest:
		c.kind, c.zipf = byLatest, newZipf(keys, exponent)
	case Sequential:
		c.kind = inSequence
	case Hotspot:
		c.kind = byHotspot
		data := cmp.Or(p.Data, DefaultHotData)
		c.hotHits = cmp.Or(p.Requests, DefaultHotRequests)
		c.hotKeys = uint64(min(max(math.Round(data*float64(keys)), 1), float64(keys)))
		if c.hotKeys == c.keys {
			c.kind = uniformly // all keys are hot
		}
	case Exponential:
		// As in YCSB, the first p.Fraction of the keys get p.Percentile percent of the
		// requests.
		percentile := cmp.Or(p.Percentile, DefaultPercentile) / 100
		c.kind = byExponential
		c.scale = -cmp.Or(p.Fraction, DefaultFraction) * float64(keys) / math.Log1p(-percentile)
	case Gaussian:
		c.kind, c.gaussian = byGaussian, newGaussian(p, keys)
	case KeyRange:
		c.kind = byKeyRange
		c.divide(p, seed, number)
	}
	c.scatter = newScatter(keys, seed, number)
	return c
}

// draw returns the number of a key in the family. i is the index of the stream,
// and n the number of streams.
func (p *popularity) draw(r *random, at *cursor, i, n int64) int64 {
	switch p.kind {
	case byZipf:
		return p.keyAtRank(uint64(p.zipf.draw(r) - 1))
	case inSequence:
		key := (i + n*at.next) % int64(p.keys)
		at.next++
		return key
	case byHotspot:
		if r.unit() < p.hotHits {
			return p.keyAtRank(r.below(p.hotKeys))
		}
		return p.keyAtRank(p.hotKeys + r.below(p.keys-p.hotKeys))
	case byExponential:
		for {
			if rank := r.exponential() * p.scale; rank < float64(p.keys) {
				return p.keyAtRank(uint64(rank))
			}
		}
	case byGaussian:
		return p.gaussian.draw(r)
	case byScrambledZipf:
		return scrambledKey(scrambledRank(r.unit()), p.keys)
	case byKeyRange:
		first := uint64(p.ranges.draw(r)) * p.rangeKeys
		return int64(first + r.below(min(p.rangeKeys, p.keys-first)))
	case byLatest:
		// On average, the other streams have inserted as many keys as this one. But only its own
		// are known to exist, so they stand for those of the same turn.
		inserted := n*at.inserted - p.zipf.draw(r)
		if inserted >= 0 {
			inserted += i - inserted%n
		}
		return int64(p.keys) + inserted
	}
	return int64(r.below(p.keys))
}

// keyAtRank returns the key with a given rank of popularity, from 0.
func (p *popularity) keyAtRank(rank uint64) int64 {
	if p.inOrder {
		return int64(rank)
	}
	return int64(p.scatter.of(rank))
}

// insert returns the number of the next new key. The streams take turns: i is
// the index of this stream, and n the number of streams.
func (at *cursor) insert(keys, i, n int64) int64 {
	key := keys + n*at.inserted + i
	at.inserted++
	return key
}

// divide divides the keys into ranges of neighbours, as in RocksDB's mixgraph
// (Cao et al., FAST 2020). The weight of a range is the sum of two exponential
// terms of its rank, from 1. The ranges are arranged in random order.
func (c *popularity) divide(p Popularity, seed, number uint64) {
	weights := rangeWeights(p.Terms, min(p.Ranges, int64(c.keys)))
	c.rangeKeys = (c.keys + uint64(len(weights)) - 1) / uint64(len(weights))
	used := (c.keys + c.rangeKeys - 1) / c.rangeKeys // the last ranges may be empty
	order := newScatter(int64(used), seed, number)
	placed := make([]float64, used)
	for rank := range used {
		at := rank
		if !c.inOrder {
			at = order.of(rank)
		}
		placed[at] = weights[rank]
	}
	c.ranges = newChoice(placed)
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

// probabilities returns the probability of each key of the family by its number,
// or nil if the probabilities change during the load.
func (p *popularity) probabilities() []float64 {
	probabilities := make([]float64, p.keys)
	spread := func(keyAt func(uint64) int64, weight func(rank uint64) float64) {
		for rank := range p.keys {
			probabilities[keyAt(rank)] += weight(rank)
		}
	}
	switch p.kind {
	case byZipf:
		spread(p.keyAtRank, func(rank uint64) float64 { return rankWeight(float64(rank+1), p.zipf.exponent) })
	case byHotspot:
		spread(p.keyAtRank, func(rank uint64) float64 {
			if rank < p.hotKeys {
				return p.hotHits / float64(p.hotKeys)
			}
			return (1 - p.hotHits) / float64(p.keys-p.hotKeys)
		})
	case byExponential:
		spread(p.keyAtRank, func(rank uint64) float64 { return math.Exp(-float64(rank) / p.scale) })
	case byKeyRange:
		for i, share := range p.ranges.shares() {
			first := uint64(i) * p.rangeKeys
			end := min(first+p.rangeKeys, p.keys)
			for key := first; key < end; key++ {
				probabilities[key] = share / float64(end-first)
			}
		}
	case byGaussian:
		for n := range probabilities {
			probabilities[n] = p.gaussian.between(int64(n), int64(n))
		}
	case byScrambledZipf:
		addScrambled(probabilities)
	case byLatest:
		return nil
	default:
		spread(func(rank uint64) int64 { return int64(rank) }, func(uint64) float64 { return 1 })
	}
	sum := lists.Sum(probabilities)
	for i := range probabilities {
		probabilities[i] /= sum
	}
	return probabilities
}
