package workloads

import (
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/popularity"
)

// TestEveryDistribution compares the draws of each kind with its probabilities, on which the
// expected shares of slots and the lives of preloaded keys rest. Other tests compare these
// probabilities with their formulas.
func TestEveryDistribution(t *testing.T) {
	implemented := slices.Sorted(maps.Keys(implementations))
	listed := slices.Sorted(slices.Values(popularity.Names(popularity.Kinds)))
	if !slices.Equal(implemented, listed) {
		t.Fatalf("files implement %v, but popularity.Kinds lists %v", implemented, listed)
	}
	for _, kind := range popularity.Kinds {
		t.Run(kind.Name, func(t *testing.T) {
			for _, p := range variantsOf(t, kind) {
				for _, keys := range []int64{1, 2, 1024, 3001} {
					checkDraws(t, p, keys)
				}
				checkRanks(t, p)
			}
		})
	}
}

// variantsOf returns a kind with its defaults, if it has them, and as in its example.
func variantsOf(t *testing.T, kind popularity.Kind) (variants []Popularity) {
	byDefault := Popularity{Kind: kind.Name}
	if err := faultsOfPopularity(byDefault); (err != nil) != kind.LacksDefaults {
		t.Fatalf("LacksDefaults is %t, but the name alone has the faults: %v", kind.LacksDefaults, err)
	}
	if !kind.LacksDefaults {
		variants = append(variants, byDefault)
	}
	if len(kind.Parameters) > 0 || kind.LacksDefaults {
		example, err := parsePopularity(kind.Example)
		if err != nil || example.Kind != kind.Name || faultsOfPopularity(example) != nil {
			t.Fatalf("%q is no valid example of the kind: %v, %v", kind.Example, err, faultsOfPopularity(example))
		}
		variants = append(variants, example)
		if kind.TakesOrder {
			example.InOrder = true
			variants = append(variants, example)
		}
	}
	return variants
}

func faultsOfPopularity(p Popularity) error {
	var f Faults
	validatePopularity(&f, "popularity", &p)
	return f.orNil()
}

// checkDraws compares how often each key is drawn with its probability.
func checkDraws(t *testing.T, p Popularity, keys int64) {
	const drawsPerKey = 40
	compiled := newPopularity(p, keys, 5, 0)
	probabilities := compiled.probabilities()
	if p.Kind == Latest { // until a key is inserted, it is Zipf's law from the last key
		probabilities = newPopularity(Popularity{Kind: Zipf, Exponent: p.Exponent, InOrder: true}, keys, 5, 0).probabilities()
		slices.Reverse(probabilities)
	}
	if len(probabilities) != int(keys) || !(math.Abs(lists.Sum(probabilities)-1) < 1e-9) {
		t.Fatalf("%s, %d keys: %d probabilities add up to %g", p, keys, len(probabilities), lists.Sum(probabilities))
	}
	draws := max(drawsPerKey*keys, 1000)
	counts := make([]int, keys)
	r := newRandom(6, forRequests, 0)
	var at cursor
	for range draws {
		counts[compiled.draw(&r, &at, 0, 1)]++
	}
	expected := lists.Map(probabilities, func(probability float64) float64 { return probability * float64(draws) })
	if pValue := chiSquareP(counts, expected); !(pValue >= leastP) {
		t.Errorf("%s, %d keys: the draws do not fit the probabilities: p = %g", p, keys, pValue)
	}
}

// checkRanks compares the ranks of drawn keys with the shares that a report expects.
func checkRanks(t *testing.T, p Popularity) {
	const keys, draws = 50_000, 50_000 // more keys than exactRanks
	compiled := newPopularity(p, keys, 9, 1)
	ranked, hasRanks := compiled.distribution.(rankedDistribution)
	if !hasRanks {
		return
	}
	r := newRandom(4, forRequests, 0)
	var at cursor
	var seen binCounts
	for range draws {
		seen[sizeBin(int(ranked.rankOf(ranked.draw(&r, &at, 0, 1))+1))]++
	}
	spread := compiled.spread(&seen)
	counts := lists.Map(spread.Sent, func(share float64) int { return int(math.Round(share * draws)) })
	expected := lists.Map(spread.Asked, func(share float64) float64 { return share * draws })
	if pValue := chiSquareP(counts, expected); !(pValue >= leastP) {
		t.Errorf("%s: the ranks do not fit their weights: p = %g", p, pValue)
	}
	if last := spread.Tops[len(spread.Tops)-1]; last > keys || spread.Samples != draws {
		t.Errorf("%s: highest rank %d is too large, or sample count %d is wrong", p, last, spread.Samples)
	}
}

// The integral for high ranks has a case of its own for the exponent 1.
func TestRanksOfZipfWithExponentOne(t *testing.T) {
	checkRanks(t, Popularity{Kind: Zipf, Exponent: new(1.0)})
}

func TestOnlyFixedRanksAreCompared(t *testing.T) {
	for kind, want := range map[string]bool{
		Uniform: true, Zipf: true, Hotspot: true, Exponential: true, Gaussian: true,
		Latest: false, Sequential: false, ScrambledZipf: false,
	} {
		spread := newPopularity(Popularity{Kind: kind}, 100, 9, 1).spread(&binCounts{3: 1})
		if got := spread != nil; got != want {
			t.Errorf("%s: ranks are compared: %t, want %t", kind, got, want)
		}
	}
}

func TestPopularityIsValidatedByItsRow(t *testing.T) {
	for want, p := range map[string]Popularity{
		"data: is NaN; want the share of the keys":                            {Kind: Hotspot, Data: new(math.NaN())},
		"percentile: is 100; want above 0 and below 100":                      {Kind: Exponential, Percentile: new(100.0)},
		"exponent: has no meaning for kind uniform, only for zipf and latest": {Exponent: new(0.0)},
		"in_order: has no meaning for kind gaussian":                          {Kind: Gaussian, InOrder: true},
		"requests: is 0; want the share of the requests":                      {Kind: Hotspot, Requests: new(0.0)},
		"stddev: is 0; want the standard deviation":                           {Kind: Gaussian, Deviation: new(0.0)},
		"terms: has 0 numbers":                                                {Kind: KeyRange, Ranges: 3},
	} {
		if err := faultsOfPopularity(p); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
