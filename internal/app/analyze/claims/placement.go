package claims

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"slotbench/internal/app/analyze/schemes"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// placementRows holds claims about the distribution of keys and slots over
// nodes.
var placementRows = []claimRow{
	{"4096 instead of 16384 slots cut the map from 128 MB to 32 MB", "slots × 8 bytes", mapSize},
	{
		"Modulo hashing 3→4 nodes moves about 75 % of the keys",
		"a million keys mod 3 and mod 4, and mod 6; 1 − min(N,M)/lcm(N,M)", moduloMoves,
	},
	{
		"A ring needs 100–200 virtual nodes",
		"the largest node's arc over the mean: 60 seeded rings each; the V that brings the mean of 12 rings at N = 10 to " +
			"1.02 by bisection", ringPoints,
	},
	{
		"16 slots a node are enough at 1000 nodes",
		"⌈16384/N⌉ ÷ (16384/N), for N = 1000, and the largest N up to which it stays ≤ 1.02", sixteenSlots,
	},
	{
		"ElastiCache and valkey-cli balance by slot count",
		"--cluster rebalance on 3 nodes + 1 whose first half of the slots is 10 times as heavy: counts and bytes afterwards " +
			"(that the rule here is the tool's is tested against redis-cli)", countRule,
	},
}

func mapSize(_ context.Context, f figures) (Verdict, string) {
	large := f.set("bytes_16384", 16384*8)
	small := f.set("bytes_4096", 4096*8)
	return Partly, fmt.Sprintf("Off by 1024: 16384 × 8 B = %.0f KiB → %.0f KiB. The %.0f %% is right.",
		large/1024, small/1024, 100*(1-small/large))
}

func moduloMoves(_ context.Context, f figures) (Verdict, string) {
	three := schemes.Modulo(3)
	four := schemes.Modulo(4)
	six := schemes.Modulo(6)
	toFour, toSix := 0, 0
	var key []byte
	for i := range million {
		key = strconv.AppendInt(append(key[:0], "user:"...), int64(i), 10)
		at := three.Place(key)
		if four.Place(key) != at {
			toFour++
		}
		if six.Place(key) != at {
			toSix++
		}
	}
	a := f.set("moved_3_to_4", float64(toFour)/million)
	b := f.set("moved_3_to_6", float64(toSix)/million)
	return verdictOf(math.Abs(a-0.75) < 0.01), fmt.Sprintf("%.2f %% move (formula: %.2f %%); 3→6 moves %.2f %% (%.2f %%).",
		100*a, 100*moduloFormula(3, 4), 100*b, 100*moduloFormula(3, 6))
}

func moduloFormula(n, m int) float64 {
	a, b := n, m
	for b != 0 {
		a, b = b, a%b
	}
	return 1 - float64(min(n, m))/float64(n*m/a)
}

// ringMaxOverMean returns the mean of hashRing.maxOverMean over rings with
// different seeds.
func ringMaxOverMean(nodes, points, rings int) float64 {
	mean := 0.0
	for r := range rings {
		mean += schemes.NewRing(nodes, points, uint64(claimSeed+1000*r)).MaxOverMean() / float64(rings)
	}
	return mean
}

func ringPoints(ctx context.Context, f figures) (Verdict, string) {
	var by [2][]float64
	for i, points := range []int{100, 200} {
		for _, nodes := range []int{3, 10, 50} {
			by[i] = append(by[i], f.set(fmt.Sprintf("V=%d N=%d", points, nodes), ringMaxOverMean(nodes, points, 60)))
		}
	}
	few, many := 1000, 16_000
	for many-few > 250 && ctx.Err() == nil {
		middle := (few + many) / 2
		if ringMaxOverMean(10, middle, 12) > 1.02 {
			few = middle
		} else {
			many = middle
		}
	}
	needed := f.set("V for 2 % at N=10", float64(few+many)/2)
	return Partly, fmt.Sprintf("Max/mean at N = 3 / 10 / 50: %s with V = 100, %s with V = 200. CV is about 1/√V; 2 %% at "+
		"N = 10 takes about %.0f.",
		joinNumbers("%.2f", by[0]), joinNumbers("%.2f", by[1]), math.Round(needed/500)*500)
}

// countFloor returns the best achievable max/mean ratio of slots per node.
func countFloor(slots, nodes int) float64 {
	mean := float64(slots) / float64(nodes)
	return math.Ceil(mean) / mean
}

func sixteenSlots(_ context.Context, f figures) (Verdict, string) {
	floor := f.set("floor_1000", countFloor(16384, 1000))
	upTo := 0
	for n := 1; n <= 16384 && countFloor(16384, n) <= 1.02; n++ {
		upTo = n
	}
	f.set("two_percent_up_to", float64(upTo))
	return Partly, fmt.Sprintf("The floor by counts there is %.3f max/mean; ≤ 2 %% is guaranteed only up to N ≤ %d.", floor, upTo)
}

func countRule(_ context.Context, f figures) (Verdict, string) {
	before := slot.Even(slot.DefaultCount, make([]slot.Node, 3))
	before.Nodes = make([]slot.Node, 4)
	half := int(slot.DefaultCount) / 2
	sizes := slices.Concat(slices.Repeat([]float64{10}, half), slices.Repeat([]float64{1}, half))
	p := &rebalance.Problem{Before: before, Loads: [][]float64{slices.Repeat([]float64{1}, 2*half), sizes}, Cost: sizes}
	after, err := rebalance.ByCount(before, nil, rebalance.CountThreshold)
	if err != nil {
		return NotComputed, err.Error()
	}
	o := p.Assess(after)
	counts := f.set("slots_max_over_mean", o.Imbalance[0])
	bytes := f.set("bytes_max_over_mean", o.Imbalance[1])
	return verdictOf(counts < 1.001 && bytes > 1.1), fmt.Sprintf("--cluster rebalance ends at %.4f max/mean by slots and "+
		"%.4f by bytes: it does not look at bytes. (ElastiCache itself cannot be computed.)", counts, bytes)
}
