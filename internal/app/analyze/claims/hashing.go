package claims

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// claimSeed is the seed of every random number in a claim.
const claimSeed = 5

func newRandom(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(claimSeed, stream)) }

const million = 1_000_000

// hashRows holds claims about CRC16 and hash tags.
var hashRows = []claimRow{
	{"A `user:` prefix skews CRC16 to 20 % of the slots",
		"a million keys %06d and user:%06d, both histograms of 16384 slots sorted and compared", prefixSkew},
	{"1M e-commerce keys: 12 % of slots hold 40 % of keys",
		"a million random keys; then T equally large hash tags on random slots, T searched for a share of 40 %, mean of 20 draws",
		twelvePercent},
	{"…which gives 3× latency on 2 of 12 nodes",
		"that many equal tags, and as many and ten times as many of Zipf 0.8, on random slots of 12 even nodes: the " +
			"fullest node's keys over the mean, mean of 200 draws", threeTimes},
	{"Skewed slots show in chi-square",
		"a million keys user:%d, %06d and random hex: chi-square z of 16384 slots beside max/mean of 12 nodes", chiSquare},
	{"The migration benchmark moves slot 1234 with 1000 keys `migrate:slot:1234:i` in it",
		"the slots of the keys i = 0 … 999, and of 1 … 1000", slot1234},
}

// histogram returns the number of keys in each slot. The key function appends
// the i-th of n keys to dst.
func histogram(n int, key func(dst []byte, i int) []byte) []uint64 {
	counts := make([]uint64, slot.DefaultCount)
	var text []byte
	for i := range n {
		text = key(text[:0], i)
		counts[slot.Of(text)]++
	}
	return counts
}

func sixDigits(dst []byte, i int) []byte {
	text := strconv.Itoa(million + i)
	return append(dst, text[1:]...)
}

// fullestShare returns the share of all keys that are in the fullest slots.
// The part argument is the fraction of slots to include, such as 0.2.
func fullestShare(counts []uint64, part float64) float64 {
	sorted := slices.Clone(counts)
	slices.Sort(sorted)
	fullest := int(math.Ceil(part * float64(len(sorted))))
	return report.Share(lists.Sum(sorted[len(sorted)-fullest:]), lists.Sum(sorted))
}

func prefixSkew(_ context.Context, f figures) (Verdict, string) {
	plain := histogram(million, sixDigits)
	prefixed := histogram(million, func(dst []byte, i int) []byte { return sixDigits(append(dst, "user:"...), i) })
	share := f.set("fullest_20_percent_share", fullestShare(prefixed, 0.2))
	slices.Sort(plain)
	slices.Sort(prefixed)
	if !slices.Equal(plain, prefixed) {
		return True, "The prefix changes the histogram."
	}
	return False, fmt.Sprintf("Impossible: the prefix only permutes the slots; both histograms are identical up to order. "+
		"The fullest 20 %% of the slots hold %.1f %% of the keys.", 100*share)
}

// tagSlots puts hash tags into random slots and returns the number of tags in
// each slot.
func tagSlots(random *rand.Rand, tags int) []uint64 {
	counts := make([]uint64, slot.DefaultCount)
	for range tags {
		counts[random.IntN(len(counts))]++
	}
	return counts
}

// tagsForFortyPercent returns how many equally large hash tags it takes for the
// fullest 12 % of the slots to hold 40 % of the keys. Two claims use the result.
var tagsForFortyPercent = sync.OnceValue(func() int {
	few, many := 1000, 200_000
	for many-few > 50 {
		middle := (few + many) / 2
		random, share := newRandom(1), 0.0
		const draws = 20
		for range draws {
			share += fullestShare(tagSlots(random, middle), 0.12) / draws
		}
		if share > 0.4 {
			few = middle
		} else {
			many = middle
		}
	}
	return (few + many) / 2
})

func twelvePercent(_ context.Context, f figures) (Verdict, string) {
	random := newRandom(2)
	counts := histogram(million, func(dst []byte, _ int) []byte { return strconv.AppendUint(dst, random.Uint64(), 16) })
	share := f.set("fullest_12_percent_share", fullestShare(counts, 0.12))
	tags := f.set("tags_for_40_percent", float64(tagsForFortyPercent()))
	return False, fmt.Sprintf("With random keys the fullest 12 %% of the slots hold %.1f %%. 40 %% takes only about %.0f "+
		"distinct hash tags of equal size, or skewed ones: it comes from hash tags, not from CRC16.", 100*share,
		math.Round(tags/100)*100)
}

// nodeMaxOverMean puts weighted hash tags into random slots of 12 nodes and
// returns the largest node's load divided by the mean load, averaged over many
// draws.
func nodeMaxOverMean(weights []float64, stream uint64) float64 {
	const nodes, draws = 12, 200
	topology := slot.Even(slot.DefaultCount, make([]slot.Node, nodes))
	random, mean := newRandom(stream), 0.0
	for range draws {
		loads, sum := make([]float64, nodes), 0.0
		for _, w := range weights {
			loads[topology.Owner(slot.Slot(random.IntN(int(slot.DefaultCount))))] += w
			sum += w
		}
		mean += slices.Max(loads) / sum * nodes / draws
	}
	return mean
}

func threeTimes(_ context.Context, f figures) (Verdict, string) {
	tags := tagsForFortyPercent()
	equal := slices.Repeat([]float64{1}, tags)
	zipf := func(n int) []float64 {
		weights := make([]float64, n)
		for i := range weights {
			weights[i] = math.Pow(float64(i+1), -0.8)
		}
		return weights
	}
	a := f.set("equal_tags", nodeMaxOverMean(equal, 3))
	b := f.set("zipf_tags", nodeMaxOverMean(zipf(tags), 4))
	c := f.set("ten_times_zipf_tags", nodeMaxOverMean(zipf(10*tags), 4))
	return False, fmt.Sprintf("Not by key counts: the fullest of 12 nodes has %.2f× the mean with equal tags; with "+
		"Zipf-0.8 tags, which are skewed already, %.2f×, and %.2f× with ten times as many of them.", a, b, c)
}

func chiSquare(_ context.Context, f figures) (Verdict, string) {
	topology := slot.Even(slot.DefaultCount, make([]slot.Node, 12))
	random := newRandom(6)
	var texts []string
	for _, kind := range []struct {
		name string
		key  func([]byte, int) []byte
	}{
		{"user:%d", func(dst []byte, i int) []byte { return strconv.AppendInt(append(dst, "user:"...), int64(i), 10) }},
		{"%06d", sixDigits},
		{"random hex", func(dst []byte, _ int) []byte { return strconv.AppendUint(dst, random.Uint64(), 16) }},
	} {
		counts := histogram(million, kind.key)
		loads := make([]float64, 12)
		for s, n := range counts {
			loads[topology.Owner(slot.Slot(s))] += float64(n)
		}
		z := f.set("z of "+kind.name, rebalance.SkewOfSlots(counts).ChiSquareZ)
		over := f.set("max/mean of "+kind.name, slices.Max(loads)*12/million)
		texts = append(texts, fmt.Sprintf("%s: z %+.0f, max/mean %.4f", kind.name, z, over))
	}
	return False, fmt.Sprintf("p-values over-alarm. %s; %s; %s. Lead with the nodes' max/mean.", texts[0], texts[1], texts[2])
}

func slot1234(_ context.Context, f figures) (Verdict, string) {
	seen, inside := map[slot.Slot]bool{}, 0
	for i := range 1001 {
		s := slot.Of(fmt.Appendf(nil, "migrate:slot:1234:%d", i))
		if i < 1000 {
			seen[s] = true
		}
		if s == 1234 {
			inside++
		}
	}
	f.set("distinct_slots", float64(len(seen)))
	f.set("in_slot_1234", float64(inside))
	return verdictOf(inside > 0), fmt.Sprintf("The keys fall into %d different slots; %d of them into slot 1234: the slot "+
		"that is moved is empty.", len(seen), inside)
}
