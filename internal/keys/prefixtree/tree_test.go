package prefixtree

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/testkit"
)

var seeds = flag.Uint64("seeds", 12, "how many random schemes to try")

// checkSums checks that rows add up to the totals above them, at every level.
func checkSums(t testing.TB, above *Totals, rows []*Row) {
	t.Helper()
	if len(rows) == 0 {
		return
	}
	var sum Totals
	for _, r := range rows {
		sum.Join(&r.Totals)
		checkSums(t, &r.Totals, r.Rows)
	}
	if sum.Keys != above.Keys || sum.Bytes != above.Bytes || sum.Ops != above.Ops || sum.Forever != above.Forever {
		t.Errorf("%s and its neighbours have %d keys and %d bytes, want %d and %d", rows[0].Name, sum.Keys, sum.Bytes, above.Keys, above.Bytes)
	}
}

func letters(r *rand.Rand, n int) string {
	text := make([]byte, n)
	for i := range text {
		text[i] = byte('g' + r.IntN(20))
	}
	return string(text)
}

// randomKeys returns the keys of a random scheme. Its patterns share prefixes, and
// have words, ids, few values, many names, and slugs in any positions.
func randomKeys(r *rand.Rand, n int) []keyset.Key {
	type pattern struct {
		places []func() string
		bytes  int
	}
	patterns := make([]pattern, 1+r.IntN(12))
	for i := range patterns {
		k := &patterns[i]
		k.bytes = 10 << r.IntN(10)
		if i > 0 && r.IntN(2) == 0 {
			other := patterns[r.IntN(i)].places
			k.places = slices.Clone(other[:1+r.IntN(len(other))])
		}
		for range 1 + r.IntN(4) {
			word, values := letters(r, 5), make([]string, 2+r.IntN(40))
			for v := range values {
				values[v] = letters(r, 4)
			}
			k.places = append(k.places, []func() string{
				func() string { return word },
				func() string { return word },
				func() string { return fmt.Sprint(r.IntN(1e6)) },
				func() string { return values[r.IntN(1+r.IntN(len(values)))] },
				func() string { return letters(r, 6) },
				func() string { return letters(r, 3) + strings.Repeat("-"+letters(r, 3), r.IntN(3)) },
			}[r.IntN(6)])
		}
	}
	list := make([]keyset.Key, n)
	for i := range list {
		k := &patterns[r.IntN(1+r.IntN(len(patterns)))]
		var words []string
		for _, position := range k.places {
			words = append(words, position())
		}
		bytes := uint64(float64(k.bytes) / math.Pow(1-r.Float64(), 0.6)) // heavy-tailed
		list[i] = keyset.Key{Text: []byte(strings.Join(words, ":")), Count: 1, Bytes: bytes, HasBytes: true}
	}
	if r.IntN(2) == 0 {
		slices.SortFunc(list, func(a, b keyset.Key) int { return slices.Compare(a.Text, b.Text) })
	}
	return list
}

// compare gives each key to the row that spells out most of its beginning, and
// compares the totals of each row with these keys.
func compare(t *testing.T, tree *Tree, rows []*Row, list []keyset.Key) {
	t.Helper()
	globs := make([]*regexp.Regexp, len(rows))
	spelled := make([]string, len(rows)) // sorts a word before a wildcard in the same position
	for i, r := range rows {
		text := "^" + strings.ReplaceAll(regexp.QuoteMeta(r.Name), `\*`, `[^:]+`)
		if r.Role != Prefix {
			text += "$"
		}
		globs[i] = regexp.MustCompile(regexp.MustCompile("<(int|text)>").ReplaceAllStringFunc(text, func(class string) string {
			return map[string]string{"<int>": `\d+`, "<text>": `[^:\d]+`}[class]
		}))
		spelled[i] = strings.ReplaceAll(r.Name, "*", "~") + "}"
	}
	own := make([][]keyset.Key, len(rows))
	for _, k := range list {
		best := -1
		for i := range rows {
			if (best < 0 || spelled[i] < spelled[best]) && globs[i].Match(k.Text) {
				best = i
			}
		}
		if best >= 0 {
			own[best] = append(own[best], k)
		} else if tree.table.quantum[keys] == 0 {
			t.Fatalf("no row matches %s", k.Text)
		}
	}
	for i, r := range rows {
		bytes, e := 0.0, tree.Errors(&r.Totals)
		for _, k := range own[i] {
			bytes += float64(k.Bytes)
		}
		if math.Abs(float64(r.Keys)-float64(len(own[i]))) > e.Keys || math.Abs(float64(r.Bytes)-bytes) > e.Bytes {
			t.Fatalf("%s: %d ± %.0f keys with %d ± %.0f bytes, want %d with %.0f, among\n%s",
				r.Name, r.Keys, e.Keys, r.Bytes, e.Bytes, len(own[i]), bytes, outline(tree, rows))
		}
		if len(r.Rows) > 0 {
			compare(t, tree, r.Rows, own[i])
		}
	}
}

// treeOf returns the tree of some keys, from a table with room for maxForms.
func treeOf(list []keyset.Key, maxForms int) *Tree {
	c := New("")
	c.table.maxForms = maxForms
	for chunk := range slices.Chunk(list, len(list)/3+1) {
		counter := c.NewCounter()
		for i := range chunk {
			counter.Add(&chunk[i])
		}
	}
	return c.Tree()
}

// TestRowsHaveAllTheirKeys holds the trees of random schemes against brute force,
// with room for all forms and with room for few.
func TestRowsHaveAllTheirKeys(t *testing.T) {
	testkit.Long(t)
	for seed := range *seeds {
		list := randomKeys(rand.New(rand.NewPCG(seed, 42)), 6000)
		for _, maxForms := range []int{MaxForms, 1500} {
			t.Run(fmt.Sprintf("seed %d with %d forms", seed, maxForms), func(t *testing.T) {
				tree := treeOf(list, maxForms)
				if tree.Keys != uint64(len(list)) || len(tree.table.forms) > maxForms {
					t.Fatalf("%d keys in %d forms, want %d keys", tree.Keys, len(tree.table.forms), len(list))
				}
				checkSums(t, &tree.Totals, tree.Rows)
				compare(t, tree, tree.Rows, list)
			})
		}
	}
}

func outline(tree *Tree, rows []*Row) (text string) {
	for _, r := range rows {
		text += fmt.Sprintf("%s=%d", r.Name, r.Keys)
		if tree.Errors(&r.Totals) != (Errors{}) {
			text += "?"
		}
		if len(r.Rows) > 0 {
			text += "(" + outline(tree, r.Rows) + ")"
		}
		text += " "
	}
	return strings.TrimSpace(text)
}

func TestOrderAndGoroutinesDoNotMatter(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 42))
	list := randomKeys(r, 4*counterForms)
	tree := treeOf(list, MaxForms)
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	c := New("")
	var group sync.WaitGroup
	for chunk := range slices.Chunk(list, len(list)/2) {
		counter := c.NewCounter()
		group.Go(func() {
			for i := range chunk {
				counter.Add(&chunk[i])
			}
		})
	}
	group.Wait()
	if other := c.Tree(); outline(other, other.Rows) != outline(tree, tree.Rows) {
		t.Errorf("got\n%s\nwant\n%s", outline(other, other.Rows), outline(tree, tree.Rows))
	}
}

// TestASampleLeavesOtherRowsExact overflows the table with the names of one prefix.
func TestASampleLeavesOtherRowsExact(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 42))
	var list []keyset.Key
	for i := range 9000 {
		name := []string{"login:" + letters(r, 8) + ":fails", "login:" + letters(r, 8), fmt.Sprint("cart:", i)}[i%3]
		list = append(list, keyset.Key{Text: []byte(name), Count: 1})
	}
	tree := treeOf(list, 2000)
	got := outline(tree, tree.Rows)
	if !strings.Contains(got, "cart:*=3000") || !strings.Contains(got, "login:=6000(") || strings.Count(got, "?") != 2 {
		t.Errorf("got %s; want exact totals of cart:* and login:, and two estimates", got)
	}
}

// TestPartsAddUp gives one part a value that stands out, and the other a few
// keys of the same value. No row may claim to be that value with only some of them.
func TestPartsAddUp(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 42))
	merged := New("")
	for _, heavy := range []int{900, 3} {
		var list []keyset.Key
		for i := range 1000 + heavy {
			tenant := "acme"
			if i < 1000 {
				tenant = letters(r, 7)
			}
			list = append(list, keyset.Key{Text: fmt.Appendf(nil, "t:%s:bill:%d", tenant, i), Count: 1})
		}
		text, err := json.Marshal(treeOf(list, MaxForms).Section())
		var section Section
		if err != nil || json.Unmarshal(text, &section) != nil || merged.AddSection(&section) != nil || len(section.Patterns) != 1 {
			t.Fatalf("%v: want one kind and no names in %s", err, text)
		}
	}
	if tree := merged.Tree(); outline(tree, tree.Rows) != "t:*:bill:*=2903" {
		t.Errorf("got %s", outline(tree, tree.Rows))
	}
}
