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
			t.Errorf("%d kept: got %d items and error %d for %d distinct texts; want an exact result if and only if all are kept", kept, merged.Len(), merged.Error(), len(counts))
		}
		for _, it := range merged.Top(merged.Len()) {
			count := counts[it.Text]
			if !it.Known || it.ID != id([]byte(it.Text)) || it.Sums[0] > count || it.Sums[0]+merged.Error() < count || it.Sums[2] != 2*it.Sums[0] {
				t.Fatalf("%d kept: got %+v, want count %d within error %d", kept, it, count, merged.Error())
			}
		}
	}
}

// TestPseudonyms checks that a pseudonym retains only the CRC16 of its id, and
// that equal pseudonyms from different parts map to different ids.
func TestPseudonyms(t *testing.T) {
	n := NewNamed(10)
	for i, text := range []string{"a", "b", "cc"} {
		n.Add(id([]byte(text)), [Measures]uint64{uint64(3 - i)})
		n.Name(id([]byte(text)), text)
	}
	list := n.List(10, 10, NewPseudonyms())
	hidden, err := list.IDs.Ascending()
	if err != nil || len(list.Names) > 0 || !reflect.DeepEqual(hidden, []uint64{1<<hashBits | 1, 1<<hashBits | 2, 2<<hashBits | 3}) {
		t.Fatalf("got ids %x, names %q, error %v; want serial numbers and no names", hidden, list.Names, err)
	}
	all := NewNamed(10)
	for _, digest := range []string{"one", "two"} {
		if err := list.AddTo(all, &PartIDs{digest}); err != nil {
			t.Fatal(err)
		}
	}
	if all.Len() != 6 || all.Top(1)[0].ID.CRC() != 1 || all.Top(1)[0].Known {
		t.Errorf("got %d items: %+v; want 6, the heaviest unnamed and with CRC 1", all.Len(), all.Top(6))
	}
}

// TestWithoutWeight checks that items with weight 0 are counted as long as
// there is room, and do not affect the other items.
func TestWithoutWeight(t *testing.T) {
	f := NewFrequent(4)
	for _, text := range []string{"a", "b", "c", "d"} {
		f.Add([]byte(text), [Measures]uint64{0, 1})
	}
	if f.Len() != 4 || f.Filled() {
		t.Errorf("Len = %d, Filled = %v; want 4 and false", f.Len(), f.Filled())
	}
	for _, text := range []string{"d", "e", "f", "g"} {
		f.Add([]byte(text), [Measures]uint64{uint64(len(text)), 1})
	}
	if f.Len() != 4 || f.Error() != 0 || f.Top(1)[0].Text != "d" || f.Top(1)[0].Sums[1] != 2 {
		t.Errorf("got %+v, error %d; want 4 items and no error, led by d with both its additions", f.Top(9), f.Error())
	}
	g := NewFrequent(4)
	g.Add([]byte("light"), [Measures]uint64{0, 1})
	for _, text := range []string{"a", "b", "c", "d"} {
		g.Add([]byte(text), [Measures]uint64{5, 1})
	}
	if g.Len() != 4 || g.Error() != 0 || !g.Filled() {
		t.Errorf("got %+v, error %d; want a filled sketch with 4 items and no error", g.Top(9), g.Error())
	}
}
