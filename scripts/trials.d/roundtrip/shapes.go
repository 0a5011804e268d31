package roundtrip

import (
	"fmt"
	"math"
	"math/rand/v2"
	"sort"
)

// roundtripKey is a key with the size of its value.
type roundtripKey struct {
	text  string
	bytes int
}

// roundtripShape is a kind of keyset. make returns a keyset with the given
// number of keys.
type roundtripShape struct {
	name string
	make func(r *rand.Rand, keys int) []roundtripKey
}

var roundtripShapes = []roundtripShape{
	{"Zipf 0.5, 5,000 tags", tagged(5_000, 0.5)},
	{"Zipf 0.8, 2,000 tags", tagged(2_000, 0.8)},
	{"Zipf 1.0, 60,000 tags", tagged(60_000, 1.0)},
	{"Zipf 1.5, 5,000 tags", tagged(5_000, 1.5)},
	{"three giant tags", giants},
	{"no tags", roundtripPlain},
	{"a few hundred keys", func(r *rand.Rand, _ int) []roundtripKey { return tagged(40, 1)(r, 300) }},
}

// tagged returns a generator of keysets with three key templates. Two templates
// share their hash tags, and the number of keys per tag follows Zipf's law.
// Three keys in ten belong to the third template, which has no tags.
func tagged(tags int, exponent float64) func(r *rand.Rand, keys int) []roundtripKey {
	return func(r *rand.Rand, keys int) []roundtripKey {
		sums := make([]float64, tags)
		sum := 0.0
		for i := range sums {
			sum += math.Pow(float64(i+1), -exponent)
			sums[i] = sum
		}
		all := make([]roundtripKey, keys)
		for i := range all {
			tag := sort.SearchFloat64s(sums, r.Float64()*sum) * 7919
			size := int(200 * math.Exp(r.NormFloat64()))
			switch kind := r.IntN(10); {
			case kind < 5:
				all[i] = roundtripKey{fmt.Sprintf("cart:{shopper%d}:item:%d", tag, i), size}
			case kind < 7:
				all[i] = roundtripKey{fmt.Sprintf("order:{shopper%d}:%d", tag, i), 3 * size}
			default:
				all[i] = roundtripKey{fmt.Sprintf("page:%d", i), 100 + size}
			}
		}
		return all
	}
}

// giants returns three kinds of keys: session keys that each have their own
// hash tag, keys with short names and no tag, and keys in three large tags. The
// large tags together hold a sixth of the keys.
func giants(r *rand.Rand, keys int) []roundtripKey {
	all := make([]roundtripKey, keys)
	for i := range all {
		switch kind := r.IntN(100); {
		case kind < 10:
			all[i] = roundtripKey{fmt.Sprintf("job:{import}:%d", i), 50}
		case kind < 15:
			all[i] = roundtripKey{fmt.Sprintf("job:{export}:%d", i), 50}
		case kind < 17:
			all[i] = roundtripKey{fmt.Sprintf("job:{mail}:%d", i), 50}
		case kind < 60:
			all[i] = roundtripKey{fmt.Sprintf("session:{%08x-%04x-4%03x-a%03x-%012x}", r.Uint32(), r.IntN(1<<16), r.IntN(1<<12), r.IntN(1<<12), r.Uint64()&(1<<48-1)), 300 + r.IntN(500)}
		default:
			all[i] = roundtripKey{fmt.Sprintf("u:%d", i), 8 + r.IntN(24)}
		}
	}
	return all
}

// roundtripPlain returns keys without hash tags.
func roundtripPlain(r *rand.Rand, keys int) []roundtripKey {
	all := make([]roundtripKey, keys)
	for i := range all {
		switch kind := r.IntN(10); {
		case kind < 6:
			all[i] = roundtripKey{fmt.Sprintf("user:%d:profile", i), int(400 * math.Exp(0.7*r.NormFloat64()))}
		case kind < 9:
			all[i] = roundtripKey{fmt.Sprintf("visits:2026-%02d-%02d:%x", 1+r.IntN(12), 1+r.IntN(28), r.Uint64()), 20}
		default:
			all[i] = roundtripKey{fmt.Sprintf("blob:%064x", r.Uint64()), 2000 + r.IntN(8000)}
		}
	}
	return all
}
