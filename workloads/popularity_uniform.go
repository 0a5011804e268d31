package workloads

import "slices"

func init() { implementations[Uniform] = implementation{build: newUniform} }

// uniform draws all keys equally often. A key's number serves as its rank.
type uniform struct{ keys uint64 }

func newUniform(spec distributionSpec) distribution { return &uniform{keys: uint64(spec.keys)} }

func (u *uniform) draw(r *random, _ *cursor, _, _ int64) int64 { return int64(r.below(u.keys)) }

func (u *uniform) weights() []float64 { return slices.Repeat([]float64{1}, int(u.keys)) }

func (u *uniform) rankOf(key int64) uint64 { return uint64(key) }

func (u *uniform) weightOfRanks(first, last uint64) float64 { return float64(last - first + 1) }

func (p keyPopularity) isUniform() bool {
	_, is := p.distribution.(*uniform)
	return is
}
