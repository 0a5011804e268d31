package workloads

import (
	"fmt"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/popularity"
)

// distribution draws which key of a family the next request uses. All streams share
// it, and it never changes; each stream keeps its position in a cursor.
type distribution interface {
	// draw returns the number of a key in the family. i is the index of the stream,
	// and n the number of streams. It must not allocate.
	draw(r *random, at *cursor, i, n int64) int64

	// weights returns a new slice with a weight for each key, by its number, to which its
	// probability is proportional. It returns nil if the probabilities change during the load.
	weights() []float64
}

// rankedDistribution is a distribution in which each key has a fixed rank of popularity.
// For these, a run's report compares the ranks that were sent with those that were asked for.
type rankedDistribution interface {
	distribution

	// rankOf returns the rank of a key, from 0.
	rankOf(key int64) uint64

	// weightOfRanks returns a weight to which the probability of the ranks from first
	// to last is proportional. These are counted from 1.
	weightOfRanks(first, last uint64) float64
}

// distributionSpec is what a distribution is built from.
type distributionSpec struct {
	Popularity // is valid

	keys         int64
	seed, number uint64 // determine which keys are popular
}

// implementation is the code for a row of popularity.Kinds.
type implementation struct {
	build func(distributionSpec) distribution

	// validate checks what the row cannot express, such as a rule about two parameters. It may be nil.
	validate func(f *Faults, at string, p *Popularity)
}

// implementations holds the code of each kind by its name. The file of the kind adds it.
var implementations = map[string]implementation{}

// keyPopularity is a distribution over a number of keys. It is zero if no keys are drawn by popularity.
type keyPopularity struct {
	distribution
	keys int64
}

// newPopularity compiles a validated Popularity.
func newPopularity(p Popularity, keys int64, seed, number uint64) keyPopularity {
	spec := distributionSpec{Popularity: p, keys: keys, seed: seed, number: number}
	return keyPopularity{distribution: implementationOf(popularity.Named(p.Kind)).build(spec), keys: keys}
}

// implementationOf returns the code for a kind. It panics if no file has added any.
func implementationOf(kind *popularity.Kind) implementation {
	code, exists := implementations[kind.Name]
	if !exists {
		panic(fmt.Sprintf("workloads: no file implements the key distribution %s", kind.Name))
	}
	return code
}

// probabilities returns the probability of each key of the family by its number,
// or nil if the probabilities change during the load.
func (p keyPopularity) probabilities() []float64 {
	probabilities := p.weights()
	sum := lists.Sum(probabilities)
	for i := range probabilities {
		probabilities[i] /= sum
	}
	return probabilities
}

// ranking maps ranks of popularity to keys and back. A distribution that draws ranks embeds it.
type ranking struct {
	keys    uint64
	inOrder bool // a key's number is its rank
	scatter scatter
}

func newRanking(spec distributionSpec) ranking {
	return ranking{
		keys:    uint64(spec.keys),
		inOrder: spec.InOrder,
		scatter: newScatter(spec.keys, spec.seed, spec.number),
	}
}

// keyAtRank returns the key with a given rank of popularity, from 0.
func (r *ranking) keyAtRank(rank uint64) int64 {
	if r.inOrder {
		return int64(rank)
	}
	return int64(r.scatter.of(rank))
}

// rankOf is the inverse of keyAtRank.
func (r *ranking) rankOf(key int64) uint64 {
	if r.inOrder {
		return uint64(key)
	}
	return r.scatter.inverse(uint64(key))
}

// weightsByKey returns the weight of each key, given that of each rank from 0.
func (r *ranking) weightsByKey(weight func(rank uint64) float64) []float64 {
	weights := make([]float64, r.keys)
	for rank := range r.keys {
		weights[r.keyAtRank(rank)] = weight(rank)
	}
	return weights
}

// cursor is the position of one stream in one family.
type cursor struct {
	next     int64 // sequential: number of keys drawn so far
	inserted int64 // number of keys inserted so far

	// For recent operations: the number of writes so far, and a ring of their keys.
	writes  int64
	written *[maxRecent]int64
}

// insert returns the number of the next new key. The streams take turns: i is
// the index of this stream, and n the number of streams.
func (at *cursor) insert(keys, i, n int64) int64 {
	key := keys + n*at.inserted + i
	at.inserted++
	return key
}
