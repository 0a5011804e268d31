package patterns

import (
	"fmt"
	"maps"
	"math"
	"math/bits"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"testing"

	"slotbench/internal/app/analyze/templates"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/workloads"
	"slotbench/workloads/profile"
)

// TestFittedShapes fits a workload to each shape. Its keys may differ from the original ones by
// one percentage point more than the fit says.
func TestFittedShapes(t *testing.T) {
	testkit.Long(t)
	for i, shape := range keyShapes {
		t.Run(shape.name, func(t *testing.T) {
			original := shape.make(rand.New(rand.NewPCG(1, uint64(i))), *applicationKeys)
			made, said := fitKeys(t, original)
			if len(made) != len(original) {
				t.Fatalf("the workload has %d keys, want %d", len(made), len(original))
			}
			a, b := spreadOf(original), spreadOf(made)
			for phrase, percent := range map[string]float64{
				"slots differ by":           50 * apart(a.slots, b.slots) / float64(len(made)),
				"their sizes differ by":     50 * apart(a.octaves, b.octaves) / float64(len(made)),
				"largest differ in size by": 100 * apart(a.tags, b.tags) / max(1, lists.Sum(a.tags)),
			} {
				stated := 0.0
				if found := regexp.MustCompile(phrase + ` (?:< )?([0-9.]+) %`).FindStringSubmatch(said); found != nil {
					stated, _ = strconv.ParseFloat(found[1], 64) // the pattern admits only a number
				}
				t.Logf("%s %.2f %%; the fit says %g %%", phrase, percent, stated)
				if percent > stated+1 {
					t.Errorf("%s more than the fit says: %s", phrase, said)
				}
			}
		})
	}
}

// fitKeys returns the keys that a fitted workload preloads, and what the fit says about them.
func fitKeys(t *testing.T, original []sizedKey) (made []sizedKey, said string) {
	text := []byte("key,bytes\n")
	for _, k := range original {
		text = fmt.Appendf(text, "%s,%d\n", k.text, k.bytes)
	}
	path := filepath.Join(t.TempDir(), "keys.csv")
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
	m := &templates.Miners{Configure: func(miner *template.Miner) { miner.Spread = true }}
	s, err := keyset.Read(t.Context(), []string{path}, keyset.Options{Visit: m.Visit})
	if err != nil {
		t.Fatal(err)
	}
	shape := profile.Shape{Name: "fitted", Templates: m.Templates(), BySlot: true}
	f := profile.Fit(shape)
	w, err := f.Spec.Compile(workloads.Options{Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	source := w.Preload(0, 1)
	for r := (request.Request{}); source.Next(&r); {
		set := resp.SplitCommands(r.Frame)[0]
		made = append(made, sizedKey{string(set[1]), len(set[2])})
	}
	return made, fmt.Sprint(profile.Divergences(f, w, s, shape))
}

// spread counts keys by slot, by the octave of their size, and in the largest hash tags.
type spread struct{ slots, octaves, tags []float64 }

func spreadOf(keys []sizedKey) spread {
	const largestTags = 100
	s := spread{slots: make([]float64, slot.DefaultCount), octaves: make([]float64, 65)}
	tags := map[string]float64{}
	for _, k := range keys {
		s.slots[slot.Of([]byte(k.text))]++
		s.octaves[bits.Len(uint(k.bytes))]++
		if tag, tagged := slot.Tag([]byte(k.text)); tagged {
			tags[string(tag)]++
		}
	}
	rising := append(make([]float64, largestTags), slices.Sorted(maps.Values(tags))...)
	s.tags = rising[len(rising)-largestTags:]
	return s
}

// apart returns the sum of the differences between two lists of counts.
func apart(a, b []float64) (sum float64) {
	for i := range a {
		sum += math.Abs(a[i] - b[i])
	}
	return sum
}

// sizedKey is a key with the size of its value.
type sizedKey struct {
	text  string
	bytes int
}

// keyShape is a kind of keyset. make returns a keyset with the given
// number of keys.
type keyShape struct {
	name string
	make func(r *rand.Rand, keys int) []sizedKey
}

var keyShapes = []keyShape{
	{"Zipf 0.5, 5,000 tags", zipfTags(5_000, 0.5)},
	{"Zipf 0.8, 2,000 tags", zipfTags(2_000, 0.8)},
	{"Zipf 1.0, 60,000 tags", zipfTags(60_000, 1.0)},
	{"Zipf 1.5, 5,000 tags", zipfTags(5_000, 1.5)},
	{"three giant tags", giantTags},
	{"no tags", untagged},
	{"a few hundred keys", func(r *rand.Rand, _ int) []sizedKey { return zipfTags(40, 1)(r, 300) }},
}

// zipfTags returns a generator of keysets with three key templates. Two templates
// share their hash tags, and the number of keys per tag follows Zipf's law.
// Three keys in ten belong to the third template, which has no tags.
func zipfTags(tags int, exponent float64) func(r *rand.Rand, keys int) []sizedKey {
	return func(r *rand.Rand, keys int) []sizedKey {
		sums := make([]float64, tags)
		sum := 0.0
		for i := range sums {
			sum += math.Pow(float64(i+1), -exponent)
			sums[i] = sum
		}
		all := make([]sizedKey, keys)
		for i := range all {
			tag := sort.SearchFloat64s(sums, r.Float64()*sum) * 7919
			size := int(200 * math.Exp(r.NormFloat64()))
			switch kind := r.IntN(10); {
			case kind < 5:
				all[i] = sizedKey{fmt.Sprintf("cart:{shopper%d}:item:%d", tag, i), size}
			case kind < 7:
				all[i] = sizedKey{fmt.Sprintf("order:{shopper%d}:%d", tag, i), 3 * size}
			default:
				all[i] = sizedKey{fmt.Sprintf("page:%d", i), 100 + size}
			}
		}
		return all
	}
}

// giantTags returns three kinds of keys: session keys that each have their own
// hash tag, keys with short names and no tag, and keys in three large tags. The
// large tags together hold a sixth of the keys.
func giantTags(r *rand.Rand, keys int) []sizedKey {
	all := make([]sizedKey, keys)
	for i := range all {
		switch kind := r.IntN(100); {
		case kind < 10:
			all[i] = sizedKey{fmt.Sprintf("job:{import}:%d", i), 50}
		case kind < 15:
			all[i] = sizedKey{fmt.Sprintf("job:{export}:%d", i), 50}
		case kind < 17:
			all[i] = sizedKey{fmt.Sprintf("job:{mail}:%d", i), 50}
		case kind < 60:
			all[i] = sizedKey{fmt.Sprintf("session:{%08x-%04x-4%03x-a%03x-%012x}", r.Uint32(), r.IntN(1<<16), r.IntN(1<<12), r.IntN(1<<12), r.Uint64()&(1<<48-1)), 300 + r.IntN(500)}
		default:
			all[i] = sizedKey{fmt.Sprintf("u:%d", i), 8 + r.IntN(24)}
		}
	}
	return all
}

// untagged returns keys without hash tags.
func untagged(r *rand.Rand, keys int) []sizedKey {
	all := make([]sizedKey, keys)
	for i := range all {
		switch kind := r.IntN(10); {
		case kind < 6:
			all[i] = sizedKey{fmt.Sprintf("user:%d:profile", i), int(400 * math.Exp(0.7*r.NormFloat64()))}
		case kind < 9:
			all[i] = sizedKey{fmt.Sprintf("visits:2026-%02d-%02d:%x", 1+r.IntN(12), 1+r.IntN(28), r.Uint64()), 20}
		default:
			all[i] = sizedKey{fmt.Sprintf("blob:%064x", r.Uint64()), 2000 + r.IntN(8000)}
		}
	}
	return all
}
