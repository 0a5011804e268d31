package workloads

import "math"

func init() { implementations[Zipf] = implementation{build: newZipfKeys} }

// zipfKeys draws keys by Zipf's law: rank r, from 1, in proportion to r^-exponent.
type zipfKeys struct {
	ranking
	ranks zipf
}

func newZipfKeys(spec distributionSpec) distribution {
	return &zipfKeys{ranking: newRanking(spec), ranks: newZipf(spec.keys, spec.parameter("exponent"))}
}

func (z *zipfKeys) draw(r *random, _ *cursor, _, _ int64) int64 {
	return z.keyAtRank(uint64(z.ranks.draw(r) - 1))
}

func (z *zipfKeys) weights() []float64 {
	return z.weightsByKey(func(rank uint64) float64 { return rankWeight(float64(rank+1), z.ranks.exponent) })
}

func (z *zipfKeys) weightOfRanks(first, last uint64) float64 {
	return zipfRange(first, last, z.ranks.exponent)
}

// zipfExponent returns the exponent of a popularity that follows Zipf's law. A uniform one does so with 0.
func (p keyPopularity) zipfExponent() (exponent float64, follows bool) {
	if z, isZipf := p.distribution.(*zipfKeys); isZipf {
		return z.ranks.exponent, true
	}
	return 0, p.isUniform()
}

// zipf draws ranks 1 … n with a probability proportional to rank^-exponent, for
// any exponent ≥ 0. It is exact, and needs constant time and a few kilobytes. A
// table with an entry for each key would cause a cache miss at each draw.
//
// Each of the first ranks has its own cell in an alias table. The other ranks
// form blocks. Blocks grow in proportion to their ranks, so the weights within
// a block stay close together. A rank is drawn uniformly from its block, and is
// accepted with a probability equal to its weight divided by that of the
// block's first rank. Otherwise the draw is repeated (rejection sampling). The
// formula of YCSB (Gray et al., SIGMOD 1994) is only an approximation, and
// fails at exponents of 1 and above.
type zipf struct {
	exponent float64
	first    int64  // the lowest rank
	single   int    // number of ranks with their own cell
	cells    choice // cells of the single ranks, followed by the cells of the blocks
	blocks   []zipfBlock
}

type zipfBlock struct {
	first, size uint64
	lowestRatio float64 // weight of the last rank divided by the weight of the first; any rank is accepted if the random number is below this
}

// The sizes of the table and of its blocks.
const (
	zipfSingles = 512 // each cell takes 8 bytes, so that the most frequent ones stay in the fastest cache
	zipfGrowth  = 16  // a block's size is 1/16 of its first rank
)

// newZipf returns a distribution for n ≥ 1 ranks and a finite exponent ≥ 0.
func newZipf(n int64, exponent float64) zipf { return newZipfFrom(1, n, exponent) }

// newZipfFrom returns a distribution for the ranks lowest … n.
func newZipfFrom(lowest, n int64, exponent float64) zipf {
	z := zipf{exponent: exponent, first: lowest, single: int(min(n-lowest+1, zipfSingles))}
	weight := func(rank uint64) float64 { return rankWeight(float64(rank)/float64(lowest), exponent) }
	weights := make([]float64, z.single)
	for i := range weights {
		weights[i] = weight(uint64(lowest) + uint64(i))
	}
	for first := uint64(lowest) + uint64(z.single); first <= uint64(n); {
		size := min(first/zipfGrowth, uint64(n)-first+1)
		z.blocks = append(z.blocks, zipfBlock{first, size, rankWeight(float64(first+size-1)/float64(first), exponent)})
		weights = append(weights, float64(size)*weight(first))
		first += size
	}
	z.cells = newChoice(weights)
	return z
}

// draw returns a rank.
func (z *zipf) draw(r *random) int64 {
	for {
		i := z.cells.draw(r)
		if i < z.single {
			return z.first + int64(i)
		}
		b := &z.blocks[i-z.single]
		rank := b.first + r.below(b.size)
		if u := r.unit(); u < b.lowestRatio || u < rankWeight(float64(rank)/float64(b.first), z.exponent) {
			return int64(rank)
		}
	}
}

// rankWeight returns rank^-exponent.
func rankWeight(rank, exponent float64) float64 { return math.Exp(-exponent * math.Log(rank)) }

// zipfRange returns the sum of rank^-exponent for the ranks from first to last.
// For high ranks, it computes an integral, whose relative error is below 1e-7
// there.
func zipfRange(first, last uint64, exponent float64) float64 {
	if first <= exactRanks {
		sum := 0.0
		for rank := first; rank <= last; rank++ {
			sum += rankWeight(float64(rank), exponent)
		}
		return sum
	}
	from, logRatio := math.Log(float64(first)-0.5), math.Log((float64(last)+0.5)/(float64(first)-0.5))
	power := 1 - exponent
	if power == 0 {
		return logRatio
	}
	return math.Exp(power*from) * math.Expm1(power*logRatio) / power
}
