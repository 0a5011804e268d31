package value

import (
	"encoding/hex"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/rdb"
)

var edges = []int64{
	0, 1, -1, 5, math.MaxInt16, math.MaxInt16 + 1, math.MinInt16, math.MinInt16 - 1, math.MaxInt32, math.MaxInt32 + 1,
	math.MinInt32, math.MinInt32 - 1, math.MaxInt64, math.MinInt64,
}

// FuzzIntset makes the same changes to an intset and to a map. Each byte of the
// input adds or removes one member. The members are small numbers, and numbers
// at which the width changes.
func FuzzIntset(f *testing.F) {
	f.Add([]byte{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 0x80, 0x81, 0x8D, 0x8C})
	f.Add([]byte{13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0})
	f.Add([]byte{20, 21, 19, 0x94, 0x95, 0x93})
	f.Fuzz(func(t *testing.T, steps []byte) {
		is, model := IntsetNew(nil), map[int64]bool{}
		for _, step := range steps {
			n := int64(step&0x7F) - 40
			if i := int(step & 0x7F); i < len(edges) {
				n = edges[i]
			}
			var did bool
			if step < 0x80 {
				if is, did = IntsetAdd(is, n); did == model[n] {
					t.Fatalf("IntsetAdd(%d) = %v, want the opposite", n, did)
				}
				model[n] = true
			} else {
				if is, did = IntsetRemove(is, n); did != model[n] {
					t.Fatalf("IntsetRemove(%d) = %v, want the opposite", n, did)
				}
				delete(model, n)
			}
			if IntsetHas(is, n) != model[n] {
				t.Fatalf("IntsetHas(%d) returned the wrong result, want %v", n, model[n])
			}
		}
		want := slices.Sorted(maps.Keys(model))
		got := make([]int64, IntsetLen(is))
		for i := range got {
			got[i] = IntsetAt(is, i)
		}
		if !slices.Equal(got, want) || len(is) != IntsetHead+len(want)*intsetWidth(is) {
			t.Fatalf("intset of %d bytes holds %v, want %v", len(is), got, want)
		}
	})
}

// TestIntsetAsRedis compares an intset with the bytes that redis-server 7.0
// stores after SADD k 1 70000 -5. They were copied from a DUMP payload.
func TestIntsetAsRedis(t *testing.T) {
	is := IntsetNew(nil)
	for _, n := range []int64{1, 70000, -5} {
		is, _ = IntsetAdd(is, n)
	}
	const want = "04000000" + "03000000" + "fbffffff" + "01000000" + "70110100"
	if got := hex.EncodeToString(is); got != want {
		t.Errorf("the intset is %s, want %s", got, want)
	}
}

// TestSmallSetsOfIntegersBecomeIntsets checks that a loaded intset is sorted and
// has the smallest width.
func TestSmallSetsOfIntegersBecomeIntsets(t *testing.T) {
	for _, c := range []struct{ members, want string }{ // want is empty if the set cannot be an intset
		{"3 -1 300", "0200000003000000ffff03002c01"},
		{"32768", "040000000100000000800000"},
		{"1 -2147483649", "0800000002000000ffffff7fffffffff0100000000000000"},
		{"1 a", ""}, {"01", ""}, {"9223372036854775808", ""}, {"", ""},
	} {
		members := strings.Split(c.members, " ")
		d := rdb.BeginDump(nil, rdb.TypeSet)
		d.Count(len(members))
		for _, m := range members {
			d.Text([]byte(m))
		}
		e, err := ReadDump(d.End(), &Limits{SetIntsetEntries: 512})
		if got := hex.EncodeToString(e.Value); err != nil || got != c.want {
			t.Errorf("%q: %s, %v; want %s", c.members, got, err, c.want)
		}
	}
}

func BenchmarkIntsetHas(b *testing.B) {
	is := IntsetNew(nil)
	for i := range int64(512) {
		is, _ = IntsetAdd(is, i*1000)
	}
	for i := int64(0); b.Loop(); i++ {
		if !IntsetHas(is, i%512*1000) {
			b.Fatal("IntsetHas did not find a member")
		}
	}
}
