package size

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/internal/text/human"
)

// key is a generated key.
type key struct {
	name       string
	bytes, ops int
}

// plain returns n keys without hash tags.
func plain(n, bytes int) (keys []key) {
	for i := range n {
		keys = append(keys, key{fmt.Sprint("user:", i), bytes, 1})
	}
	return keys
}

// tagged returns keys of one hash tag with these sums.
func tagged(tag string, bytes, ops int) (keys []key) {
	const n = 10
	for i := range n {
		keys = append(keys, key{fmt.Sprintf("cart:{%s}:%d", tag, i), bytes / n, ops / n})
	}
	return keys
}

func read(t *testing.T, texts ...string) *keyset.Summary {
	t.Helper()
	var files []string
	for _, text := range texts {
		files = append(files, filepath.Join(t.TempDir(), "input"))
		if err := os.WriteFile(files[len(files)-1], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s, err := keyset.Read(context.Background(), files, keyset.Options{Threads: 1, RankTags: keyset.Bytes})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func csvOf(keys []key, withOps bool) string {
	if !withOps {
		return "key,bytes\n" + strings.Join(lists.Map(keys, func(k key) string { return fmt.Sprintf("%s,%d\n", k.name, k.bytes) }), "")
	}
	row := func(k key) string { return fmt.Sprintf("%s,%d,%d\n", k.name, k.bytes, k.ops) }
	return "key,bytes,ops\n" + strings.Join(lists.Map(keys, row), "")
}

// simple has nodes with room for 1,000,000 bytes of keys.
func simple() Assumptions {
	return Assumptions{Node: Node{1_500_000, 0.2, 200_000}, Overhead: Overhead{From: Given}, MinNodes: 1}
}

func textOf(r *Report) string {
	var text strings.Builder
	_ = r.Document().Terminal(&text, human.Style{}) // a Builder does not fail
	return text.String() + strings.Join(r.Notices.Codes(), " ")
}

// fullestOf places each key as a size says, and returns the largest sum of a node.
func fullestOf(t *testing.T, size *Size, keys []key, load func(key) float64) float64 {
	t.Helper()
	owners := slot.NewTopology(slot.DefaultCount, make([]slot.Node, size.Nodes))
	for node, text := range size.Ranges {
		ranges, _ := slot.ParseRanges(strings.ReplaceAll(text, " ", ","), slot.DefaultCount) // a node may have none
		for _, r := range ranges {
			owners.SetRange(r, node)
		}
	}
	if n := owners.Slots(slot.NoOwner); n > 0 {
		t.Fatalf("%d nodes leave %d slots without an owner", size.Nodes, n)
	}
	sums := make([]float64, size.Nodes)
	for _, k := range keys {
		sums[owners.Owner(slot.Of([]byte(k.name)))] += load(k)
	}
	return slices.Max(sums)
}

func TestAnswers(t *testing.T) {
	testkit.Long(t)
	traffic := func(perSec float64) func(*Assumptions) {
		return func(a *Assumptions) { a.Traffic = &Traffic{PerSec: perSec, NodePerSec: 1250, Reserve: 0.2} }
	}
	var halves []key // any two of these are too much for a node
	for i := range 7 {
		halves = append(halves, tagged(fmt.Sprint("t", i), 510_000, 0)...)
	}
	for _, test := range []struct {
		name    string
		keys    []key
		change  func(*Assumptions)
		nodes   int
		decider string
		text    string
	}{
		{"one server", plain(900, 1000), nil, 1, byMinNodes, "One server is enough"},
		{"even", plain(4500, 1000), nil, 5, Memory, "5 nodes of 1.50 MB, for 4.50 MB of keys"},
		{"overhead", plain(4500, 1000), func(a *Assumptions) { a.Overhead.KeyBytes = 200 }, 6, Memory, "5.40 MB"},
		{"growth", plain(4500, 1000), func(a *Assumptions) { a.Growth.Share = 0.4 }, 7, Memory, "--keys 6300"},
		{"at least three", plain(900, 1000), func(a *Assumptions) { a.MinNodes = 3 }, 3, byMinNodes, "--min-nodes decides"},
		{"tags that do not pack", halves, nil, 7, Memory, "4 nodes would do in a perfect balance"},
		{"a tag that just fits", append(plain(2500, 1000), tagged("big", 998_000, 0)...), nil, 4, Memory, "needs_migration"},
		{"a tag that more nodes do not help", append(plain(1000, 1000), tagged("big", 800_000, 0)...), nil, 2, Memory, "80.0 %  Hash tag {big} has 100 %"},
		{"a giant tag", append(plain(2500, 1000), tagged("big", 1_100_000, 0)...), nil, 0, bySlot, "Hash tag {big}"},
		{"a giant key", append(plain(500, 1000), key{"board", 1_100_000, 0}), nil, 0, bySlot, "the key board"},
		{"requests", plain(2500, 1000), traffic(5500), 6, Requests, "Requests decide"},
		{"few requests", plain(2500, 1000), traffic(1500), 3, Memory, "Memory decides"},
		{"a hot tag", append(plain(2500, 1000), tagged("hot", 100, 2500)...), traffic(2400), 0, bySlot, "one node needs 1,50"},
		{"too many", plain(3000, 400_000), nil, 0, Memory, "Not even 1,000 nodes"},
	} {
		t.Run(test.name, func(t *testing.T) {
			a := simple()
			if test.change != nil {
				test.change(&a)
			}
			r, err := New(read(t, csvOf(test.keys, true)), a, nil)
			if err != nil {
				t.Fatal(err)
			}
			if r.Nodes != test.nodes || r.DecidedBy != test.decider || !strings.Contains(textOf(r), test.text) || (r.Err() == nil) != (r.Nodes > 0) {
				t.Fatalf("%d nodes by %s, want %d by %s and %q:\n%s", r.Nodes, r.DecidedBy, test.nodes, test.decider, test.text, textOf(r))
			}
			for i := range r.Sizes {
				checkSize(t, &r.Sizes[i], test.keys, a)
			}
		})
	}
}

// checkSize holds the figures of a size against its keys.
func checkSize(t *testing.T, size *Size, keys []key, a Assumptions) {
	t.Helper()
	used := 200_000 + fullestOf(t, size, keys, func(k key) float64 { return (float64(k.bytes) + a.Overhead.KeyBytes) * (1 + a.Growth.Share) })
	perSec := 0.0
	if a.Traffic != nil {
		all := lists.SumOf(keys, func(k key) float64 { return float64(k.ops) })
		perSec = fullestOf(t, size, keys, func(k key) float64 { return float64(k.ops) / all * a.Traffic.PerSec })
	}
	if math.Abs(used-size.UsedBytes) > 1 || math.Abs(perSec-size.PerSec) > 0.01 || size.Fits != (used <= 1_200_000 && perSec <= 1000) {
		t.Errorf("%d nodes: %.0f bytes, %.0f/s, fits %v; the keys give %.0f bytes and %.0f/s",
			size.Nodes, size.UsedBytes, size.PerSec, size.Fits, used, perSec)
	}
}

// fewestBins returns the fewest bins that hold some items, by trying all ways.
func fewestBins(items []int, room int, bins []int) int {
	if len(items) == 0 {
		return len(bins)
	}
	best := fewestBins(items[1:], room, append(slices.Clone(bins), items[0]))
	for i := range bins {
		if bins[i] += items[0]; bins[i] <= room {
			best = min(best, fewestBins(items[1:], room, bins))
		}
		bins[i] -= items[0]
	}
	return best
}

func TestHeavyTagsAgainstBruteForce(t *testing.T) {
	testkit.Long(t)
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 46))
		var keys []key
		var items []int
		for i := range 9 {
			items = append(items, 1000*(150+random.IntN(600)))
			keys = append(keys, tagged(fmt.Sprint("t", i), items[i], 0)...)
		}
		r, err := New(read(t, csvOf(keys, false)), simple(), nil)
		if want := fewestBins(items, 1_000_000, nil); err != nil || r.Nodes != want {
			t.Errorf("seed %d: %d nodes for %v, want %d (%v)", seed, r.Nodes, items, want, err)
		}
	}
}

func TestGrowthOfSingleSlots(t *testing.T) {
	got := Growth{Share: 1, Slots: map[slot.Slot]float64{0: 70}}.apply([]float64{40, 0, 20, 40})
	if want := []float64{110, 0, 30, 60}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// logOf returns a MONITOR log with a request for each key, spread over ten seconds.
func logOf(start int, keys []key) string {
	var text strings.Builder
	for i, k := range keys {
		fmt.Fprintf(&text, "%.6f [0 127.0.0.1:5] \"GET\" \"%s\"\n", float64(start)+10*float64(i)/float64(len(keys)-1), k.name)
	}
	return text.String()
}

func TestRateOfLogs(t *testing.T) {
	testkit.Long(t)
	const start = 1_700_000_000
	keys := plain(2000, 100)
	low := slices.DeleteFunc(slices.Clone(keys), func(k key) bool { return slot.Of([]byte(k.name)) >= 8192 })
	for _, test := range []struct {
		name   string
		logs   []string
		perSec float64 // 0: it must be refused
		doubt  bool
	}{
		{"one log", []string{logOf(start, keys)}, 200, false},
		{"two at once", []string{logOf(start, keys[:1000]), logOf(start, keys[1000:])}, 200, false},
		{"one after the other", []string{logOf(start, keys[:1000]), logOf(start+60, keys[1000:])}, 0, false},
		{"one node of two", []string{logOf(start, low)}, float64(len(low)) / 10, true},
		{"none", nil, 0, false},
	} {
		a := simple()
		a.Traffic = &Traffic{NodePerSec: 1000}
		s := read(t, append(test.logs, csvOf(keys, false))...)
		r, err := New(s, a, nil)
		if (err != nil) != (test.perSec == 0) {
			t.Fatalf("%s: error %v", test.name, err)
		}
		if err == nil && (r.Assumed.Traffic.PerSec != test.perSec || (len(s.Coverage()) > 0) != test.doubt) {
			t.Errorf("%s: want %v/s:\n%s", test.name, test.perSec, textOf(r))
		}
	}
}
