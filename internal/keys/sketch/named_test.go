package sketch

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
)

func id(text []byte) ID { return NewID(uint16(len(text)), text) }

// TestListingsAddUp divides a stream, writes the listings of its parts as JSON,
// and adds them up again. The sums must equal those of the whole stream, or be
// too low by at most the error.
func TestListingsAddUp(t *testing.T) {
	for _, kept := range []int{1000, 40} {
		random := rand.New(rand.NewPCG(3, uint64(kept)))
		zipf := rand.NewZipf(random, 1.3, 4, 500)
		counts, merged := map[string]uint64{}, NewNamed(1000)
		for range 10 {
			part := NewFrequent(1000)
			for range 500 {
				text := fmt.Sprint("tag", zipf.Uint64())
				counts[text]++
				part.Add([]byte(text), [Measures]uint64{1, 0, 2})
			}
			named := NewNamed(1000)
			named.Merge(part, id)
			encoded, err := json.Marshal(named.List(kept, kept, nil))
			if err != nil {
				t.Fatal(err)
			}
			var list Listing
			if err := json.Unmarshal(encoded, &list); err != nil {
				t.Fatal(err)
			}
			if err := list.AddTo(merged, nil); err != nil {
				t.Fatal(err)
			}
		}
		if exact := merged.Error() == 0; exact != (kept == 1000) || exact && merged.Len() != len(counts) {
			t.Errorf("%d kept: %d items with error %d, of %d", kept, merged.Len(), merged.Error(), len(counts))
		}
		for _, it := range merged.Top(merged.Len()) {
			count := counts[it.Text]
			if !it.Known || it.ID != id([]byte(it.Text)) || it.Sums[0] > count || it.Sums[0]+merged.Error() < count || it.Sums[2] != 2*it.Sums[0] {
				t.Fatalf("%d kept: %+v, want %d, error %d", kept, it, count, merged.Error())
			}
		}
	}
}

// TestPseudonyms checks that the numbers of Pseudonyms only contain the CRC16,
// and that their ids differ between parts.
func TestPseudonyms(t *testing.T) {
	n := NewNamed(10)
	for i, text := range []string{"a", "b", "cc"} {
		n.Add(id([]byte(text)), [Measures]uint64{uint64(3 - i)})
		n.Name(id([]byte(text)), text)
	}
	list := n.List(10, 10, NewPseudonyms())
	hidden, err := list.IDs.Ascending()
	if err != nil || len(list.Names) > 0 || !reflect.DeepEqual(hidden, []uint64{1<<hashBits | 1, 1<<hashBits | 2, 2<<hashBits | 3}) {
		t.Fatalf("%x, names %q, %v", hidden, list.Names, err)
	}
	all := NewNamed(10)
	for _, digest := range []string{"one", "two"} {
		if err := list.AddTo(all, &PartIDs{digest}); err != nil {
			t.Fatal(err)
		}
	}
	if all.Len() != 6 || all.Top(1)[0].ID.CRC() != 1 || all.Top(1)[0].Known {
		t.Errorf("%d items: %+v", all.Len(), all.Top(6))
	}
}

// TestWithoutWeight checks that items without a weight are counted as long as
// there is room, and do not affect the others.
func TestWithoutWeight(t *testing.T) {
	f := NewFrequent(4)
	for _, text := range []string{"a", "b", "c", "d"} {
		f.Add([]byte(text), [Measures]uint64{0, 1})
	}
	if f.Len() != 4 || f.Filled() {
		t.Errorf("%d items, filled %v", f.Len(), f.Filled())
	}
	for _, text := range []string{"d", "e", "f", "g"} {
		f.Add([]byte(text), [Measures]uint64{uint64(len(text)), 1})
	}
	if f.Len() != 4 || f.Error() != 0 || f.Top(1)[0].Text != "d" || f.Top(1)[0].Sums[1] != 2 {
		t.Errorf("%+v, error %d", f.Top(9), f.Error())
	}
	g := NewFrequent(4)
	g.Add([]byte("light"), [Measures]uint64{0, 1})
	for _, text := range []string{"a", "b", "c", "d"} {
		g.Add([]byte(text), [Measures]uint64{5, 1})
	}
	if g.Len() != 4 || g.Error() != 0 || !g.Filled() {
		t.Errorf("%+v, error %d", g.Top(9), g.Error())
	}
}
