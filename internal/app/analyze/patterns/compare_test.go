package patterns

import (
	"encoding/json"
	"math/rand/v2"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/testkit"
)

// collectorOf counts some keys. If parts is not 0, they go through as many part files.
func collectorOf(t *testing.T, keys []key, parts int) *prefixtree.Collector {
	c := prefixtree.New("")
	if parts == 0 {
		counter := c.NewCounter()
		for _, k := range keys {
			counter.Add(&keyset.Key{Text: []byte(k.name), Count: 1, Bytes: k.bytes, HasBytes: true, Kind: k.of, HasKind: true})
		}
	}
	for i := range parts {
		var section prefixtree.Section
		text, err := json.Marshal(collectorOf(t, keys[i*len(keys)/parts:(i+1)*len(keys)/parts], 0).Tree().Section())
		if err == nil {
			err = json.Unmarshal(text, &section)
		}
		if err == nil {
			err = c.AddSection(&section)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// TestEqualKeysHaveEqualKinds compares the keys of each application with themselves.
// Each part file cuts its keys into kinds in its own way, and none of that may show.
func TestEqualKeysHaveEqualKinds(t *testing.T) {
	testkit.Long(t)
	for i, s := range readSchemes(t) {
		keys := s.generate(rand.New(rand.NewPCG(uint64(i), 46)), *applicationKeys/2)
		for _, parts := range [][2]int{{0, 0}, {1, 0}, {0, 3}, {1, 12}, {5, 2}} {
			all := uint64(0)
			for _, p := range prefixtree.Compare(collectorOf(t, keys, parts[0]), collectorOf(t, keys, parts[1])) {
				all += p.Old.Keys
				if p.Old.Keys != p.New.Keys || p.Old.Bytes != p.New.Bytes {
					t.Errorf("%s in %d parts: %q has %d keys, and then %d", s.name, parts, p.Name, p.Old.Keys, p.New.Keys)
				}
			}
			if all != uint64(len(keys)) {
				t.Errorf("%s in %d parts: the kinds have %d keys of %d", s.name, parts, all, len(keys))
			}
		}
	}
}
