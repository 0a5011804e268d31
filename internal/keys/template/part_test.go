package template

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/testkit"
)

// TestJoinedPartsEqualOneMiner divides keys among several Miners. It writes
// each to a part, reads the parts, and joins them. The templates must equal
// those of a single Miner.
func TestJoinedPartsEqualOneMiner(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 1))
	all, joined := New(), New()
	all.Spread, joined.Spread = true, true
	for range 20 {
		part := New()
		part.Spread = true
		for range 300 {
			family := families[random.IntN(len(families))]
			text := family.make(random)
			k := keyset.Key{
				Text: []byte(text), Count: 1, Bytes: random.Uint64N(5000), HasBytes: true, HasKind: true, Kind: 1,
				HasTTL: true, TTL: keyset.TTLClass(random.IntN(3)), Ops: random.Uint64N(9), HasOps: true,
			}
			all.Add(&k)
			part.Add(&k)
		}
		section, err := part.Section()
		if err != nil {
			t.Fatal(err)
		}
		read, err := FromSection(section)
		if err != nil {
			t.Fatal(err)
		}
		joined.Join(read)
	}
	want, got := all.Templates(), joined.Templates()
	if len(want) != len(got) {
		t.Fatalf("%d templates, want %d", len(got), len(want))
	}
	for i := range want {
		a, b := want[i], got[i]
		if !reflect.DeepEqual(a.Spread.Slots(true), b.Spread.Slots(true)) || a.Parts.Estimate() != b.Parts.Estimate() || a.Span.SlotBits() != b.Span.SlotBits() {
			t.Errorf("%s: slots or hash tags differ from the single Miner's", a.Text)
		}
		if !reflect.DeepEqual(a.Classes, b.Classes) {
			t.Errorf("%s: the classes of values differ from the single Miner's", a.Text)
		}
		a.Classes, b.Classes = nil, nil
		a.Spread, b.Spread, a.Span, b.Span = nil, nil, Span{}, Span{}
		if fmt.Sprint(a) != fmt.Sprint(b) {
			t.Fatalf("template %d:\n%+v\nwant\n%+v", i, b, a)
		}
	}
}

func packedBytes(section json.RawMessage) int {
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	_, _ = w.Write(section)
	w.Close()
	return packed.Len()
}

// maxPartBytes is the maximum size of a part's template section. A part may
// take 2 MB, but must also hold the sums.
const maxPartBytes = 900_000

// TestPartOfABillionKeysIsSmall checks the size of a part in two cases: a
// billion keys with templates of all kinds, and keys without any structure.
func TestPartOfABillionKeysIsSmall(t *testing.T) {
	testkit.Long(t)
	random := rand.New(rand.NewPCG(7, 2))
	many, unstructured := New(), New()
	many.Spread, unstructured.Spread = true, true
	for i := range 120_000 {
		text := fmt.Sprintf("kind%c:{customer:%d}:%d", 'a'+i%40, random.IntN(1e9), i)
		if i%40 < 10 {
			text = fmt.Sprintf("kind%c:%d", 'a'+i%40, random.IntN(1e9))
		}
		many.Add(&keyset.Key{Text: []byte(text), Count: 1, Bytes: uint64(200 * math.Exp(random.NormFloat64())), HasBytes: true})
	}
	for _, shape := range many.shapes {
		for _, n := range shape.words {
			n.each(func(s *Stats) { s.Spread.scale(random) })
		}
	}
	for range 60_000 {
		text := ""
		for range 1 + random.IntN(5) {
			text += name(random)[:1+random.IntN(3)] + []string{":", "/", "-", ".", "{", "}"}[random.IntN(6)]
		}
		unstructured.Add(&keyset.Key{Text: []byte(text), Count: 1, Bytes: random.Uint64N(1 << 20), HasBytes: true})
	}
	for what, m := range map[string]*Miner{"40 templates": many, "unstructured keys": unstructured} {
		section, err := m.Section()
		if err != nil {
			t.Fatal(err)
		}
		size := packedBytes(section)
		t.Logf("%s: %d bytes, %d packed", what, len(section), size)
		if size > maxPartBytes {
			t.Errorf("%s: %d bytes, want at most %d", what, size, maxPartBytes)
		}
		if _, err := FromSection(section); err != nil {
			t.Error(err)
		}
	}
}

// each calls visit with the totals of each template below a node.
func (n *node) each(visit func(*Stats)) {
	if n.leaf != nil {
		visit(n.leaf)
	}
	for _, child := range n.words {
		child.each(visit)
	}
	for _, child := range n.wilds {
		child.each(visit)
	}
}

// scale changes the counts as if there were 25 million keys.
func (s *Spread) scale(random *rand.Rand) {
	s.widen()
	const mean = 25e6 / (1 << 14)
	for _, keys := range s.bySlot {
		for at, n := range keys {
			if n > 0 {
				keys[at] = uint32(mean + math.Sqrt(mean)*random.NormFloat64())
			}
		}
	}
}

// FuzzSection reads arbitrary trees and finds templates in them.
func FuzzSection(f *testing.F) {
	random := rand.New(rand.NewPCG(7, 3))
	m := New()
	m.Spread = true
	for range 60 {
		k := keyset.Key{Text: []byte(families[random.IntN(len(families))].make(random)), Count: 1, Bytes: 7, HasBytes: true, HasTTL: true}
		m.Add(&k)
	}
	section, err := m.Section()
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(section))
	f.Add([]byte(`{"words":[1,1],"places":[{"shape":":T","class":"word","keys":1},{"under":1,"class":"int","wildcard":true,"keys":1,"leaf":{"keys":1,"spread":{"early":[5,16400]}}}]}`))
	f.Fuzz(func(t *testing.T, section []byte) {
		read, err := FromSection(section)
		if err != nil {
			return
		}
		joined := New()
		joined.Join(read)
		for _, found := range joined.Templates() {
			found.Spread.Slots(true)
		}
	})
}
