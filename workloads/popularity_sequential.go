package workloads

import "slices"

func init() { implementations[Sequential] = implementation{build: newSequential} }

// sequential requests the keys in order, over and over. Each of n streams takes every n-th key.
type sequential struct{ keys int64 }

func newSequential(spec distributionSpec) distribution { return &sequential{keys: spec.keys} }

func (s *sequential) draw(_ *random, at *cursor, i, n int64) int64 {
	key := (i + n*at.next) % s.keys
	at.next++
	return key
}

func (s *sequential) weights() []float64 { return slices.Repeat([]float64{1}, int(s.keys)) }

func (p keyPopularity) isSequential() bool {
	_, is := p.distribution.(*sequential)
	return is
}
