package workloads

import (
	"encoding/binary"
	"math"

	"slotbench/internal/base/hash"
	"slotbench/internal/load/popularity"
)

func init() { implementations[ScrambledZipf] = implementation{build: newScrambledZipf} }

// scrambledZipf draws keys as YCSB's request distribution "zipfian" does. That is not Zipf's law
// over the keys. It draws one of ten billion ranks, whatever the number of keys, and a hash
// folds the ranks onto the keys. So the hottest key gets 3.8 % of the requests at any size,
// and the countless rare ranks give every key a nearly equal base load.
//
// The ranks come from the approximation of Gray et al. (SIGMOD 1994), and not from type
// zipf, because results should be comparable with YCSB's. It is exact for the first two.
type scrambledZipf struct{ keys uint64 }

func newScrambledZipf(spec distributionSpec) distribution {
	return &scrambledZipf{keys: uint64(spec.keys)}
}

func (s *scrambledZipf) draw(r *random, _ *cursor, _, _ int64) int64 {
	return scrambledKey(scrambledRank(r.unit()), s.keys)
}

const (
	scrambledRanks = 1e10
	scrambledZeta  = 26.46902820178302 // the sum of rank^-DefaultExponent over these ranks
	scrambledPower = 100               // 1 / (1 - DefaultExponent)
)

var (
	// firstTwoRanks is the probability of the ranks 0 and 1 together.
	firstTwoRanks = (1 + math.Pow(2, -popularity.DefaultExponent)) / scrambledZeta
	// scrambledEta makes the curve of the other ranks begin where these two end.
	scrambledEta = (1 - math.Pow(2/scrambledRanks, 1.0/scrambledPower)) / (1 - firstTwoRanks)
)

// scrambledRank returns the rank, from 0, for a uniform number in [0, 1).
func scrambledRank(u float64) uint64 {
	switch {
	case u < 1/scrambledZeta:
		return 0
	case u < firstTwoRanks:
		return 1
	}
	// Eight multiplications give x^scrambledPower in a fraction of the time of math.Pow.
	x := 1 - scrambledEta*(1-u)
	x2 := x * x
	x5 := x2 * x2 * x
	x10 := x5 * x5
	x25 := x10 * x10 * x5
	x50 := x25 * x25
	return uint64(scrambledRanks * x50 * x50)
}

// scrambledBelow returns the probability of the ranks below one, which is at least 1.
func scrambledBelow(rank uint64) float64 {
	if rank == 1 {
		return 1 / scrambledZeta
	}
	return 1 + math.Expm1(math.Log(float64(rank)/scrambledRanks)/scrambledPower)/scrambledEta
}

// scrambledKey returns the key of a rank. YCSB reads the hash as a signed number, and drops the sign.
func scrambledKey(rank, keys uint64) int64 {
	var bytes [8]byte
	binary.LittleEndian.PutUint64(bytes[:], rank)
	sum := int64(hash.FNV1a(bytes[:]))
	return int64(uint64(max(sum, -sum)) % keys)
}

// weights returns the probability of each key. It follows two ranks for each key, and
// spreads the rest evenly: each of those ranks has at most 1/20 of a key's base load.
func (s *scrambledZipf) weights() []float64 {
	probabilities := make([]float64, s.keys)
	followed := 0.0
	for rank := range max(2*s.keys, 1<<16) {
		below := scrambledBelow(rank + 1)
		probabilities[scrambledKey(rank, s.keys)] += below - followed
		followed = below
	}
	for n := range probabilities {
		probabilities[n] += (1 - followed) / float64(s.keys)
	}
	return probabilities
}
