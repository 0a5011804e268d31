package top

import (
	"testing"

	"slotbench/internal/keys/keyset"
)

// TestRankingOfEqualNames reads keys with the same name and weight from several
// inputs. The same one must be shown, whichever input was read first.
func TestRankingOfEqualNames(t *testing.T) {
	one, other := keyset.Key{Text: []byte("a"), Elements: 3}, keyset.Key{Text: []byte("a"), Elements: 7}
	for _, keys := range [][]*keyset.Key{{&one, &other}, {&other, &one}} {
		r := newLeaders(2)
		for _, k := range keys {
			r.add(k, 5)
		}
		if got := r.sorted(); len(got) != 1 || got[0].Elements != 7 {
			t.Errorf("got %+v; want only the key with 7 elements", got)
		}
	}
}

func TestRankingKeepsTheLargestWeight(t *testing.T) {
	r := newLeaders(2)
	for _, k := range []struct {
		text   string
		db     int
		weight uint64
	}{{"a", 0, 1}, {"b", 0, 5}, {"a", 0, 9}, {"c", 0, 2}, {"b", 0, 3}, {"a", 1, 6}} {
		r.add(&keyset.Key{Text: []byte(k.text), DB: k.db}, k.weight)
	}
	got := r.sorted()
	if len(got) != 2 || got[0].text != "a" || got[0].weight != 9 || got[1].text != "a" || got[1].db != 1 {
		t.Errorf("got %+v; want key a of database 0 with weight 9, then key a of database 1", got)
	}
}
