package prefixtree

import (
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/keys/keyset"
)

// shape is a way of naming keys.
type shape struct {
	name string
	key  func(r *rand.Rand, dst []byte) []byte // appends a key
}

const (
	lower  = "abcdefghijklmnopqrstuvwxyz"
	base64 = lower + "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/"
)

var filters = [][]string{
	strings.Fields("color red blue green black white any"), strings.Fields("size xs s m l xl any"),
	strings.Fields("sort price name new rating"), strings.Fields("dir asc desc"), strings.Fields("lang en de fr es it"),
	strings.Fields("cur eur usd gbp"), strings.Fields("stock true false"), strings.Fields("sale true false"),
	strings.Fields("fit slim wide loose tall"), strings.Fields("cloth wool silk linen cotton denim"),
}

// unfriendlyShapes are hard to group.
var unfriendlyShapes = []shape{
	{"filters", func(r *rand.Rand, dst []byte) []byte {
		dst = append(dst, "search"...)
		for _, f := range filters {
			dst = append(append(append(append(dst, ':'), f[0]...), '='), f[1+r.IntN(len(f)-1)]...)
		}
		return dst
	}},
	{"binary", func(r *rand.Rand, dst []byte) []byte {
		dst = append(dst, "id:"...)
		for range 16 {
			dst = append(dst, byte(r.Uint32()))
		}
		return dst
	}},
	{"40-levels", func(r *rand.Rand, dst []byte) []byte { return levels(r, dst, 40, ":", lower, 3) }},
	{"40-forks", func(r *rand.Rand, dst []byte) []byte { return levels(r, dst, 40, ":", "xy", 1) }},
	{"any-depth", func(r *rand.Rand, dst []byte) []byte { return levels(r, dst, 1+r.IntN(30), "/", "ghij", 2) }},
	{"no-prefix", func(r *rand.Rand, dst []byte) []byte { return characters(r, dst, lower, 6+r.IntN(10)) }},
	{"slugs", func(r *rand.Rand, dst []byte) []byte {
		return append(levels(r, append(dst, "post:"...), 2+r.IntN(10), "-", lower[6:], 2), ":views"...)
	}},
	{"delimiters", func(r *rand.Rand, dst []byte) []byte { return characters(r, dst, ":/.|-_{}#=xy", 30) }},
	{"base64", func(r *rand.Rand, dst []byte) []byte { return characters(r, append(dst, "token:"...), base64, 88) }},
	{"many-kinds", func(r *rand.Rand, dst []byte) []byte {
		dst = levels(r, dst, 5, ":", lower[6:], 1)
		return strconv.AppendInt(append(dst, ':'), r.Int64N(1e6), 10)
	}},
}

func characters(r *rand.Rand, dst []byte, alphabet string, n int) []byte {
	for range n {
		dst = append(dst, alphabet[r.IntN(len(alphabet))])
	}
	return dst
}

// levels appends n random words of the given length, with a delimiter between them.
func levels(r *rand.Rand, dst []byte, n int, delimiter, alphabet string, length int) []byte {
	for i := range n {
		if i > 0 {
			dst = append(dst, delimiter...)
		}
		dst = characters(r, dst, alphabet, length)
	}
	return dst
}

// BenchmarkUnfriendly groups a million keys of each shape. It also reports the memory that the
// collector holds, and the time for the tree, which a user waits for after Ctrl-C. The goals are
// 5 s, 200 MB and 1 s. BenchmarkAdd is the baseline.
func BenchmarkUnfriendly(b *testing.B) {
	const n = 1_000_000
	for _, s := range unfriendlyShapes {
		b.Run(s.name, func(b *testing.B) {
			for b.Loop() {
				c, r := New(""), rand.New(rand.NewPCG(1, 2))
				counter := c.NewCounter()
				key := keyset.Key{Count: 1, HasBytes: true}
				for range n {
					key.Text = s.key(r, key.Text[:0])
					key.Bytes = r.Uint64N(26)
					counter.Add(&key)
				}
				var memory runtime.MemStats
				runtime.GC()
				runtime.ReadMemStats(&memory)
				began := time.Now()
				tree := c.Tree()
				b.ReportMetric(time.Since(began).Seconds(), "tree-s")
				b.ReportMetric(float64(memory.HeapAlloc)/1e6, "held-MB")
				if tree.Keys != n {
					b.Fatalf("%d keys, want %d", tree.Keys, n)
				}
				checkSums(b, &tree.Totals, tree.Rows)
			}
		})
	}
}
