package roundtrip

import (
	"fmt"
	"maps"
	"math"
	"math/bits"
	"regexp"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/slot"
)

// divergence holds the difference between two distributions: their total
// variation distance (see shareDistance). It holds both the measured value and
// the value that analyze fit stated in its report.
type divergence struct{ measured, stated float64 }

func (d divergence) String() string {
	return fmt.Sprintf("%.2f %% (%.2f %%)", 100*d.measured, 100*d.stated)
}

// roundtripResult compares a keyset with the keys that were read back.
type roundtripResult struct {
	keys, missing                 int
	slots, tags, templates, sizes divergence
	meanSize                      float64 // relative difference between the mean value sizes of the cluster and of the keyset
	fullestFound, fullestFitted   float64 // keys in the fullest slot, divided by the mean: in the cluster, and in the keyset
}

// comparedTags is the number of hash tags to compare. The tags with the most
// keys are compared.
const comparedTags = 100

// roundtripCompare compares two sets of keys: the keyset from which analyze fit
// built a workload (fitted), and the keys in the cluster (found). The report
// argument is the output of analyze fit.
func roundtripCompare(fitted, found []roundtripKey, report string) *roundtripResult {
	a, b := countAll(fitted), countAll(found)
	r := &roundtripResult{keys: len(fitted), missing: len(fitted) - len(found), meanSize: b.bytes/a.bytes - 1}
	r.slots = divergence{shareDistance(a.slots[:], b.slots[:]), statedShare(report, `slots differ by (?:< )?([0-9.]+) %`)}
	r.fullestFitted, r.fullestFound = slices.Max(a.slots[:])*float64(len(a.slots)), slices.Max(b.slots[:])*float64(len(b.slots))
	heavyA, heavyB := heaviest(slices.Collect(maps.Values(a.tags)), comparedTags), heaviest(slices.Collect(maps.Values(b.tags)), comparedTags)
	sum := lists.Sum(heavyA)
	r.tags = divergence{2 * shareDistance(heavyA, heavyB) / max(sum, 1e-12), statedShare(report, `differ in size by (?:< )?([0-9.]+) %`)}
	r.templates = divergence{shareDistance(templatesOf(fitted), templatesOf(found)), statedShare(report, `weights of key patterns differ by (?:< )?([0-9.]+) %`)}
	r.sizes = divergence{shareDistance(a.octaves[:], b.octaves[:]), statedShare(report, `distributions of their sizes differ by (?:< )?([0-9.]+) %`)}
	return r
}

// statedShare returns the percentage that pattern captures in report, as a
// fraction. It returns 0 if there is no match.
func statedShare(report, pattern string) float64 {
	found := regexp.MustCompile(pattern).FindStringSubmatch(report)
	if found == nil {
		return 0
	}
	percent, err := strconv.ParseFloat(found[1], 64)
	if err != nil {
		panic(err) // the pattern matches only digits and points
	}
	return percent / 100
}

// keysetShares holds the shares of a keyset's keys by slot, by value size (in
// powers of two), and by hash tag.
type keysetShares struct {
	slots   [slot.DefaultCount]float64
	octaves [65]float64
	tags    map[string]float64
	bytes   float64 // mean size of a value
}

// countAll returns the shares of a keyset.
func countAll(keys []roundtripKey) *keysetShares {
	c := &keysetShares{tags: map[string]float64{}}
	one := 1 / float64(len(keys))
	for _, k := range keys {
		c.slots[slot.Of([]byte(k.text))] += one
		c.octaves[bits.Len(uint(k.bytes))] += one
		c.bytes += one * float64(k.bytes)
		if tag, ok := slot.Tag([]byte(k.text)); ok {
			c.tags[string(tag)] += one
		}
	}
	return c
}

// heaviest returns the n largest values, followed by zeros if there are fewer.
func heaviest(all []float64, n int) []float64 {
	slices.Sort(all)
	slices.Reverse(all)
	return append(all, make([]float64, n)...)[:n]
}

// mostTemplates is the largest number of key templates to compare.
const mostTemplates = 64

// templatesOf finds the templates of the keys, and returns their shares, the
// largest first.
func templatesOf(keys []roundtripKey) []float64 {
	miner := template.New()
	for _, k := range keys {
		miner.Add(&keyset.Key{Text: []byte(k.text), Count: 1})
	}
	return heaviest(lists.Map(miner.Templates(), func(t *template.Template) float64 { return float64(t.Keys) / float64(len(keys)) }), mostTemplates)
}

// shareDistance returns the total variation distance between a and b: half the
// sum of the absolute differences of their elements.
func shareDistance(a, b []float64) (sum float64) {
	for i := range a {
		sum += math.Abs(a[i]-b[i]) / 2
	}
	return sum
}
