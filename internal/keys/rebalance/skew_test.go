package rebalance

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

func near(t *testing.T, what string, got, want, tolerance float64) {
	t.Helper()
	if math.IsNaN(got) || math.Abs(got-want) > tolerance {
		t.Errorf("%s = %v, want %v ± %v", what, got, want, tolerance)
	}
}

func TestNodesByHand(t *testing.T) {
	s := SkewOfNodes([]float64{30, 60, 30}, 120)
	near(t, "max/mean", s.MaxOverMean, 1.5, 1e-12)
	near(t, "min/mean", s.MinOverMean, 0.75, 1e-12)
	near(t, "CV", s.CV, math.Sqrt(0.125), 1e-12)
	if s.Nodes != 3 || s.Fullest != 1 || s.Draws != 120 {
		t.Errorf("got %+v; want 3 nodes, node 1 fullest, and 120 draws", s)
	}
	near(t, "excess", s.BandExcess, 0.5/(s.BandHigh-1), 1e-12)
	if s.BandExcess < 1 || !strings.Contains(s.Reading, "look at hash tags") {
		t.Errorf("got %+v; want BandExcess of at least 1 and a hint about hash tags", s)
	}
}

// With three draws for two equal nodes, the fullest node has 3 with probability
// 1/4, and 2 with probability 3/4. Both are more likely than tailOutside, so the
// band is 2 to 3, divided by the mean of 1.5.
func TestBandOfThreeDraws(t *testing.T) {
	s := SkewOfNodes([]float64{2, 1}, 3)
	near(t, "low", s.BandLow, 2/1.5, 1e-12)
	near(t, "high", s.BandHigh, 3/1.5, 1e-12)
}

func TestUpperTailAgainstEveryOutcome(t *testing.T) {
	const draws, p = 12, 0.3
	choose := 1.0
	above := 1.0
	for m := range int64(draws) {
		above -= choose * math.Pow(p, float64(m)) * math.Pow(1-p, float64(draws-m))
		near(t, fmt.Sprintf("P(X>%d)", m), upperTail(draws, p, m), above, 1e-13)
		choose *= float64(draws-m) / float64(m+1)
	}
	if upperTail(draws, p, draws) != 0 || upperTail(draws, 0, 0) != 0 || upperTail(draws, 1, draws-1) != 1 {
		t.Error("upperTail is not exactly 0 for an impossible outcome, or not exactly 1 for a certain one")
	}
}

// The tail is summed for a small variance and approximated for a large one. The
// two methods must agree at the crossover point.
func TestTailMethodsAgree(t *testing.T) {
	for _, p := range []float64{1.0 / 16384, 1.0 / 12, 0.5, 0.9} {
		n := normalVariance / (p * (1 - p))
		for z := -5.0; z <= 5; z += 0.5 {
			m := math.Floor(n*p + z*math.Sqrt(normalVariance))
			summed := sumTerms(math.Floor(n), p, m+1, +1)
			if z < 0 {
				summed = 1 - sumTerms(math.Floor(n), p, m, -1)
			}
			variance := math.Floor(n) * p * (1 - p)
			normal := normalTail((m+0.5-math.Floor(n)*p)/math.Sqrt(variance), (1-2*p)/math.Sqrt(variance))
			if math.Abs(summed-normal) > 0.01*math.Min(normal, 1-normal)+1e-9 {
				t.Errorf("p %v z %v: summed %v, normal %v", p, z, summed, normal)
			}
		}
	}
}

// throw distributes draws at random over nodes. It returns the number of draws on each.
func throw(random *rand.Rand, draws, nodes int) []float64 {
	loads := make([]float64, nodes)
	for range draws {
		loads[random.IntN(nodes)]++
	}
	return loads
}

// For any number of nodes, at most 2.5 % of random results may be above the band,
// and at most 2.5 % below it. With many draws, the share above the band must
// not be much smaller than 2.5 %.
func TestBandCoversRandomThrows(t *testing.T) {
	const seed, throws = 11, 4000
	random := rand.New(rand.NewPCG(seed, 0))
	for _, test := range []struct{ nodes, draws int }{{2, 400}, {3, 900}, {12, 600}, {10, 5}} {
		below, above := 0, 0
		low, high := band(test.nodes, int64(test.draws))
		mean := float64(test.draws) / float64(test.nodes)
		for range throws {
			maxOverMean := slices.Max(throw(random, test.draws, test.nodes)) / mean
			if maxOverMean < low-bandSlack {
				below++
			}
			if maxOverMean > high+bandSlack {
				above++
			}
		}
		// The expected number is 2.5 % of 4000, or 100, with a standard
		// deviation of 10.
		if below > 140 || above > 140 {
			t.Errorf("seed %d: %v, %d draws: %d results below the band and %d above it in %d trials, want at most 140 each", seed, test.nodes, test.draws, below, above, throws)
		}
		if test.draws >= 400 && test.nodes > 2 && above < 30 {
			t.Errorf("seed %d: %v: the band's upper end is too high: only %d of %d trials exceed it", seed, test.nodes, above, throws)
		}
	}
}

// For ten million keys on three nodes, one formula gives the band, so it can be
// checked by hand. The standard deviation of a node's share is √(p(1-p)/K). The
// upper end of the band is 2.394 standard deviations above the mean, which
// leaves 2.5 % for the three nodes together.
func TestBandAgainstHandCalculation(t *testing.T) {
	s := SkewOfNodes([]float64{1, 1, 1}, 10_000_000)
	near(t, "high", s.BandHigh, 1+2.394*math.Sqrt(2.0/10_000_000), 2e-6)
	near(t, "low", s.BandLow, 1, 1e-6)
}

func TestReadingsOfTrivialLoads(t *testing.T) {
	for _, test := range []struct {
		loads   []float64
		draws   int64
		reading string
	}{
		{nil, 0, "no load"},
		{[]float64{0, 0}, 0, "no load"},
		{[]float64{5}, 5, "one node holds everything"},
		{[]float64{5, 5}, 0, "no band: the number of keys is unknown"},
		{[]float64{5, 0}, 5, "within what random hashing gives"},
	} {
		s := SkewOfNodes(test.loads, test.draws)
		if s.Reading != test.reading {
			t.Errorf("%v: %q, want %q", test.loads, s.Reading, test.reading)
		}
		if _, err := json.Marshal(s); err != nil {
			t.Errorf("%v: %v", test.loads, err)
		}
	}
}

func TestInvalidLoadsPanic(t *testing.T) {
	for _, load := range []float64{-1, math.NaN(), math.Inf(1)} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("SkewOfNodes did not panic for load %v", load)
				}
			}()
			SkewOfNodes([]float64{load}, 1)
		}()
	}
}

func TestEffectiveDraws(t *testing.T) {
	if got := EffectiveDraws(1000, 1000); got != 1000 { // 1000 keys with weight 1
		t.Errorf("equal weights: got %d draws, want 1000", got)
	}
	if got := EffectiveDraws(1e9, 1e18); got != 1 { // a single key with the whole weight
		t.Errorf("one key: got %d draws, want 1", got)
	}
	if got := EffectiveDraws(0, 0); got != 0 {
		t.Errorf("no keys: got %d draws, want 0", got)
	}
}

// The band for EffectiveDraws must contain the load of weighted keys as often
// as it promises. The band for equally heavy keys would raise many false
// alarms.
func TestBandForEffectiveDraws(t *testing.T) {
	const seed, keys, nodes, throws = 5, 1000, 6, 600
	random := rand.New(rand.NewPCG(seed, 0))
	weights := make([]float64, keys)
	sum, squares := 0.0, 0.0
	for i := range weights {
		weights[i] = math.Exp(random.NormFloat64())
		sum += weights[i]
		squares += weights[i] * weights[i]
	}
	outside, alarms := 0, 0
	_, plainHigh := band(nodes, keys)
	for range throws {
		loads := make([]float64, nodes)
		for _, w := range weights {
			loads[random.IntN(nodes)] += w
		}
		s := SkewOfNodes(loads, EffectiveDraws(sum, squares))
		if s.MaxOverMean > s.BandHigh {
			outside++
		}
		if s.MaxOverMean > plainHigh {
			alarms++
		}
	}
	if outside > 36 || alarms < 90 {
		t.Errorf("seed %d: in %d trials, %d exceeded the weighted band (want at most 36) and %d the unweighted band (want at least 90)", seed, throws, outside, alarms)
	}
}

// keysOverNodes hashes keys and returns their distribution over n equal nodes
// and over the slots.
func keysOverNodes(keys, n int, key func(buffer []byte, i int) []byte) (NodeSkew, SlotSkew) {
	topology := slot.Even(slot.DefaultCount, make([]slot.Node, n))
	loads := make([]float64, n)
	hist := make([]uint64, slot.DefaultCount)
	var buffer []byte
	for i := range keys {
		buffer = key(buffer[:0], i)
		s := slot.Of(buffer)
		hist[s]++
		loads[topology.Owner(s)]++
	}
	return SkewOfNodes(loads, int64(keys)), SkewOfSlots(hist)
}

// If the keys are consecutive numbers, the loads of the nodes differ less than
// with random keys. Yet the distribution over the slots does not look random at
// all. This is why the nodes matter more.
func TestCountingKeysOnNodes(t *testing.T) {
	const keys, seed = 1_000_000, 1
	source := rand.New(rand.NewPCG(seed, 0))
	even, slots := keysOverNodes(keys, 12, func(b []byte, i int) []byte { return fmt.Appendf(b, "%06d", i) })
	noisy, _ := keysOverNodes(keys, 12, func(b []byte, _ int) []byte { return strconv.AppendUint(b, source.Uint64(), 16) })
	if even.MaxOverMean > 1.0015 || even.MaxOverMean >= noisy.MaxOverMean {
		t.Errorf("max/mean is %.4f for sequential keys (want at most 1.0015); for random keys (seed %d) it is %.4f (want higher)", even.MaxOverMean, seed, noisy.MaxOverMean)
	}
	if noisy.MaxOverMean < noisy.BandLow || noisy.MaxOverMean > noisy.BandHigh {
		t.Errorf("random keys (seed %d): max/mean is outside the band: %+v", seed, noisy)
	}
	if slots.ChiSquareZ < 20 || slots.MaxOverMean > slots.BandHigh {
		t.Errorf("sequential keys: z = %.1f, %s; want z of at least 20 and no slot above the band", slots.ChiSquareZ, slots.Reading)
	}
}
