package rebalance

import (
	"math"
	"math/big"
	"slices"

	"slotbench/internal/base/lists"
)

// Attribution divides the difference between the fullest node and the mean into
// parts with different causes.
//
// Each part says how much the fullest node's load would drop if the load behind
// that part were spread evenly over all slots. Let T be the total load of all N
// nodes, S the number of slots they own, and s the number of slots on the
// fullest node f:
//
//	uneven ownership   T·s/S − T/N        because f owns more than an Nth of the slots
//	a cause c          L(c,f) − T(c)·s/S  for the load L(c) that the caller names
//	hash noise         the same for all load without a named cause
//
// The parts add up to exactly L(f) − T/N, because they are computed with
// rational numbers. A negative part lowers the fullest node's load.
type Attribution struct {
	Node        int        `json:"node"` // index of the fullest node
	MaxOverMean float64    `json:"max_over_mean"`
	Parts       []LoadPart `json:"parts"` // Ownership comes first, Noise last
	// NoiseDeviation is the standard deviation of the Noise part's Mean under
	// random hashing. It is 0 if the number of draws is unknown.
	NoiseDeviation float64 `json:"noise_deviation"`
}

// LoadPart is the contribution of one cause.
type LoadPart struct {
	Cause string  `json:"cause"`
	Load  float64 `json:"load"`    // additional load in the unit of the loads
	Mean  float64 `json:"of_mean"` // Load divided by the mean load; all parts add up to MaxOverMean - 1
	// Without is the ratio of the largest load to the mean load, if only
	// this part's load were spread evenly over all slots. The fullest node
	// may then be a different node.
	Without float64 `json:"max_over_mean_without"`
}

// Cause is a part of the load with a known cause. Loads holds the amount on
// each node.
type Cause struct {
	Name  string
	Loads []uint64
}

// The causes that are always listed.
const (
	Ownership = "uneven ownership"
	Noise     = "hash noise"
)

// Attribute divides the difference between the fullest node and the mean by
// cause. The causes must not overlap, and no cause may have more load on a node
// than the node has. The load without a named cause varies at random;
// noiseDraws is the number of equally heavy keys that would vary as much.
// Without any load, there are no parts.
func Attribute(loads []uint64, slotsOwned []int, causes []Cause, noiseDraws int64) Attribution {
	a := Attribution{}
	total, slots := totalLoad(loads), int64(lists.Sum(slotsOwned))
	if total.Sign() == 0 || slots == 0 {
		return a
	}
	a.Node = slices.Index(loads, slices.Max(loads))
	mean := new(big.Rat).SetFrac(total, big.NewInt(int64(len(loads))))
	owned := big.NewRat(int64(slotsOwned[a.Node]), slots)
	fair := func(of *big.Int) *big.Rat { return new(big.Rat).Mul(new(big.Rat).SetInt(of), owned) }
	a.MaxOverMean = ratio(rat(loads[a.Node]), mean)

	add := func(name string, over *big.Rat, without float64) {
		load, _ := over.Float64()
		a.Parts = append(a.Parts, LoadPart{name, load, ratio(over, mean), without})
	}
	rest := slices.Clone(loads)
	for _, c := range causes {
		for i := range rest {
			rest[i] -= c.Loads[i]
		}
	}
	add(Ownership, new(big.Rat).Sub(fair(total), mean), evenlyOwned(loads, rest, slotsOwned))
	for _, c := range causes {
		over := new(big.Rat).Sub(rat(c.Loads[a.Node]), fair(totalLoad(c.Loads)))
		add(c.Name, over, SkewWithout(loads, c.Loads, slotsOwned))
	}
	over := new(big.Rat).Sub(rat(rest[a.Node]), fair(totalLoad(rest)))
	add(Noise, over, SkewWithout(loads, rest, slotsOwned))
	if noiseDraws > 0 {
		p, _ := owned.Float64()
		left := ratio(new(big.Rat).SetInt(totalLoad(rest)), mean)
		a.NoiseDeviation = left * math.Sqrt(p*(1-p)/float64(noiseDraws))
	}
	return a
}

// SkewWithout returns the ratio of the largest load to the mean if part of
// the loads were spread evenly over the slots.
func SkewWithout(loads, part []uint64, slotsOwned []int) float64 {
	all, spread, slots := 0.0, 0.0, 0
	for i, n := range loads {
		all, spread, slots = all+float64(n), spread+float64(part[i]), slots+slotsOwned[i]
	}
	most := 0.0
	for i, n := range loads {
		most = max(most, float64(n-part[i])+spread*float64(slotsOwned[i])/float64(slots))
	}
	return most / (all / float64(len(loads)))
}

// evenlyOwned returns the ratio of the largest load to the mean if all nodes owned equally
// many slots. Only the load without a named cause (rest) follows the slots, since a big key fills any node.
func evenlyOwned(loads, rest []uint64, slotsOwned []int) float64 {
	sum := func(all []uint64) float64 { return lists.SumOf(all, func(n uint64) float64 { return float64(n) }) }
	nodes, slots, spread := float64(len(loads)), float64(lists.Sum(slotsOwned)), sum(rest)
	most := 0.0
	for i, n := range loads {
		most = max(most, float64(n)+spread*(1/nodes-float64(slotsOwned[i])/slots))
	}
	return most / (sum(loads) / nodes)
}

func totalLoad(loads []uint64) *big.Int {
	total := new(big.Int)
	for _, n := range loads {
		total.Add(total, new(big.Int).SetUint64(n))
	}
	return total
}

func rat(n uint64) *big.Rat { return new(big.Rat).SetUint64(n) }

func ratio(a, b *big.Rat) float64 {
	f, _ := new(big.Rat).Quo(a, b).Float64()
	return f
}
