// The files skew*.go measure how unevenly load is distributed over slots and
// nodes, and compare the result with that of random hashing.
//
// Look at the nodes first: the ratio of the fullest node to the mean, and its
// band. The figures for slots describe the shape of the distribution. With
// millions of keys, their p-values are alarming even for differences that have
// no effect on any node.

package rebalance

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
)

// NodeSkew describes the distribution of load over the nodes of a cluster.
type NodeSkew struct {
	Nodes       int     `json:"nodes"`
	Draws       int64   `json:"draws"`              // number of independent draws that the band assumes: keys, or their effective number
	Fullest     int     `json:"fullest_node"`       // index of the node with the most load
	MaxOverMean float64 `json:"node_max_over_mean"` // largest load divided by the mean; 0 if there is no load
	MinOverMean float64 `json:"node_min_over_mean"`
	CV          float64 `json:"cv"` // coefficient of variation: standard deviation divided by the mean, from 0 to √(nodes-1)

	// BandLow and BandHigh are the ends of the 95 % band: in at least 95 of
	// 100 random hashings, MaxOverMean is between them. Each hashing
	// distributes Draws keys over equal nodes: unequal slots are a cause, not chance.
	BandLow  float64 `json:"band_low"`
	BandHigh float64 `json:"band_high"`
	// BandExcess compares MaxOverMean with the upper end of the band:
	// (MaxOverMean-1) / (BandHigh-1). Random hashing does not explain a
	// value above 1. It is 0 if BandHigh is 1.
	BandExcess float64 `json:"band_excess"`
	Reading    string  `json:"reading"` // summary in words
}

// SkewOfNodes compares the nodes' loads with those of random hashing.
// Loads may be keys, bytes or operations in any unit, and must not be negative.
//
// draws is the number of independent draws that make up the loads. For key
// counts, it is the number of keys. For bytes or operations, each key is still
// a single draw, but heavy keys have more effect. If the weights of the keys
// are known, pass the result of EffectiveDraws: the band then shows the result
// of placing these weights at random. If only the number of keys is known, pass
// that: the band then shows the variation for equally heavy keys, and an excess
// comes from the workload (hot keys, Zipf's law, hash tags) and not from the
// hash function.
//
// SkewOfNodes panics if a load is negative.
func SkewOfNodes(loads []float64, draws int64) NodeSkew {
	s := NodeSkew{Nodes: len(loads), Draws: draws}
	for i, load := range loads {
		if !(load >= 0) || math.IsInf(load, 1) {
			panic(fmt.Sprintf("skew: node %d has load %v", i, load))
		}
	}
	sum := lists.Sum(loads)
	if sum == 0 {
		s.Reading = "no load"
		return s
	}
	mean := sum / float64(len(loads))
	s.Fullest = slices.Index(loads, slices.Max(loads))
	s.MaxOverMean, s.MinOverMean = loads[s.Fullest]/mean, slices.Min(loads)/mean
	squares := lists.SumOf(loads, func(load float64) float64 { return (load/mean - 1) * (load/mean - 1) })
	s.CV = math.Sqrt(squares / float64(len(loads)))
	s.BandLow, s.BandHigh = band(len(loads), draws)
	s.BandExcess = excess(s.MaxOverMean, s.BandHigh)
	s.Reading = s.summary()
	return s
}

// EffectiveDraws returns the number of equally heavy keys that vary as much as
// keys with the given weights: (Σw)²/Σw² (Kish, Survey Sampling, 1965). It is at
// least 1 if there is any weight.
func EffectiveDraws(sum, sumOfSquares float64) int64 {
	if !(sumOfSquares > 0) {
		return 0
	}
	return max(1, int64(math.Round(sum/sumOfSquares*sum)))
}

// bandSlack allows for rounding errors: a value this close to the band still
// counts as inside.
const bandSlack = 1e-9

func (s *NodeSkew) summary() string {
	switch {
	case s.Nodes == 1:
		return "one node holds everything"
	case s.BandHigh == 0:
		return "no band: the number of keys is unknown"
	case s.MaxOverMean > s.BandHigh+bandSlack && s.BandExcess == 0:
		return "above what random hashing gives: look at hash tags, hot keys and unequal slots"
	case s.MaxOverMean > s.BandHigh+bandSlack:
		return timesBand(s.BandExcess) + " the band: look at hash tags, hot keys and unequal slots"
	case s.MaxOverMean < s.BandLow-bandSlack:
		return "evener than random hashing gives"
	}
	return "within what random hashing gives"
}

// excess returns BandExcess for a band with the given upper end.
func excess(maxOverMean, bandHigh float64) float64 {
	if bandHigh <= 1 {
		return 0
	}
	return (maxOverMean - 1) / (bandHigh - 1)
}

func timesBand(excess float64) string {
	switch {
	case excess < 1.05:
		return "just over"
	case excess < 10:
		return fmt.Sprintf("%.1f×", excess)
	}
	return fmt.Sprintf("%.0f×", excess)
}
