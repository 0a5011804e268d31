package workloads

import "math"

func init() { implementations[Exponential] = implementation{build: newExponential} }

// exponential draws ranks from an exponential distribution that is truncated at the last key.
type exponential struct {
	ranking
	scale float64 // the mean rank, before the truncation
}

// newExponential chooses the scale as YCSB does: the first fraction of the keys gets
// percentile percent of the requests.
func newExponential(spec distributionSpec) distribution {
	requests := spec.parameter("percentile") / 100
	return &exponential{
		ranking: newRanking(spec),
		scale:   -spec.parameter("fraction") * float64(spec.keys) / math.Log1p(-requests),
	}
}

func (e *exponential) draw(r *random, _ *cursor, _, _ int64) int64 {
	for {
		if rank := r.exponential() * e.scale; rank < float64(e.keys) {
			return e.keyAtRank(uint64(rank))
		}
	}
}

func (e *exponential) weights() []float64 {
	return e.weightsByKey(func(rank uint64) float64 { return math.Exp(-float64(rank) / e.scale) })
}

func (e *exponential) weightOfRanks(first, last uint64) float64 {
	return math.Exp(-float64(first-1)/e.scale) - math.Exp(-float64(last)/e.scale)
}
