package profile

import (
	"maps"
	"math"
	"slices"

	"slotbench/internal/keys/sketch"
	"slotbench/internal/keys/template"
	"slotbench/workloads"
)

// The exponents of Zipf's law that are tried: from 0 to maxExponent, in steps
// of exponentStep.
const (
	maxExponent  = 4.0
	exponentStep = 0.01
)

// directRanks is the number of terms that a sum over ranks adds one by one. An
// integral replaces the sum over all further ranks, with an error below a
// thousandth.
const directRanks = 1000

// zipfSum returns Σ r^−s for r from 1 to n.
func zipfSum(n, s float64) float64 {
	sum := 0.0
	for r := 1.0; r <= min(n, directRanks); r++ {
		sum += math.Pow(r, -s)
	}
	if n <= directRanks {
		return sum
	}
	from, to := directRanks+0.5, n+0.5
	if math.Abs(s-1) < 1e-9 {
		return sum + math.Log(to/from)
	}
	return sum + (math.Pow(to, 1-s)-math.Pow(from, 1-s))/(1-s)
}

// tagRanks is the number of largest tags that are used to fit an exponent.
const tagRanks = 16

// maxEqualRatio decides whether many tags count as equal in size: the largest tag
// must have at most maxEqualRatio times the mean number of keys. Such a difference
// can arise by chance when all tags are equally likely.
const maxEqualRatio = 3

// tagsOf returns hash tags for the given number of keys. There are as many tags
// as the template is estimated to have. The exponent is the one that fits the
// sizes of the largest tags best (least squares of the logarithms).
func tagsOf(t *template.Stats, known map[sketch.ID]float64, keys, scale float64) *workloads.Tags {
	many := max(1, min(t.Parts.Estimate(), keys))
	tags := &workloads.Tags{KeysPerTag: max(1, int64(math.Round(keys/many)))}
	if many < 2 {
		tags.KeysPerTag = max(1, int64(math.Ceil(keys*scale)))
		return tags
	}
	top := slices.Sorted(maps.Values(known))
	slices.Reverse(top)
	top = top[:min(len(top), tagRanks)]
	many = math.Ceil(keys / float64(tags.KeysPerTag))
	if many*scale > workloads.MaxTags/2 || len(top) == 0 || top[0] < maxEqualRatio*keys/many || many < 2 {
		return tags
	}
	best := math.Inf(1)
	for s := exponentStep; s <= maxExponent; s += exponentStep {
		squares, sum := 0.0, zipfSum(many, s)
		for r, size := range top {
			made := 1 + (keys-many)*math.Pow(float64(r+1), -s)/sum
			squares += math.Pow(math.Log(made/size), 2) / float64(r+1) // the largest tags have the most weight
		}
		if squares < best {
			best, tags.Exponent = squares, math.Round(100*s)/100
		}
	}
	return tags
}

// popularity returns a Zipf popularity that is as skewed as the template's.
// Both have the same effective number of keys, (Σw)²/Σw². If the input was a
// log, the hottest key gets the same share in both instead.
func popularity(t *template.Stats, s Shape, keys float64) workloads.Popularity {
	if keys < 2 || t.Ops == 0 {
		return workloads.Popularity{}
	}
	measure := func(exponent float64) float64 {
		sum := zipfSum(keys, exponent)
		if s.Logged {
			return 1 / sum
		}
		return zipfSum(keys, 2*exponent) / (sum * sum)
	}
	want := t.OpSquares / (float64(t.Ops) * float64(t.Ops))
	if s.Logged {
		want = s.HottestShare
	}
	return zipfWith(want, measure)
}

// zipfWith returns the popularity for which a measure that ascends with the exponent is as wanted.
func zipfWith(want float64, measure func(exponent float64) float64) workloads.Popularity {
	low, high := 0.0, maxExponent
	for range 40 {
		middle := (low + high) / 2
		if measure(middle) < want {
			low = middle
		} else {
			high = middle
		}
	}
	exponent := math.Round(100*low) / 100
	if exponent <= 0.01 {
		return workloads.Popularity{}
	}
	return workloads.Popularity{Kind: workloads.Zipf, Exponent: &exponent}
}
