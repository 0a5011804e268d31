package profile

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/workloads"
)

// syntheticKeys returns keys of three kinds in the ratio 6:3:1, each with its own
// sizes.
func syntheticKeys(n int) []keyset.Key {
	var all []keyset.Key
	for i := range n {
		key := keyset.Key{Count: 1, HasBytes: true}
		switch i % 10 {
		case 0, 1, 2, 3, 4, 5:
			key.Text, key.Bytes = fmt.Appendf(nil, "customer:%d:basket", 100_000+i*7), 200
		case 6, 7, 8:
			key.Text, key.Bytes = fmt.Appendf(nil, "visit:%032x", uint64(i)*0x9E3779B97F4A7C15), 1000
		default:
			key.Text, key.Bytes = fmt.Appendf(nil, "stock:{depot%d}:%d", i%50, i), 40
		}
		all = append(all, key)
	}
	return all
}

// TestFit makes a workload from synthetic keys. For each kind, there must be as
// many new keys as old ones, of the same length. They must not contain any of
// the old words.
func TestFit(t *testing.T) {
	keys := syntheticKeys(10_000)
	miner := template.New()
	for i := range keys {
		miner.Add(&keys[i])
	}
	fitted := Fit(Shape{Name: "fit", Templates: miner.Templates()})
	w, err := fitted.Spec.Compile(workloads.Options{Seed: 1, Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	if w.Keys() != int64(len(keys)) {
		t.Errorf("workload has %d keys, want %d", w.Keys(), len(keys))
	}
	kinds, lengths := map[int]int{}, map[int]int{}
	source := w.Preload(0, 1)
	var r request.Request
	seen := map[string]bool{}
	for source.Next(&r) {
		key := r.Key()
		if seen[string(key)] {
			t.Fatalf("key %s was generated twice", key)
		}
		seen[string(key)] = true
		for _, word := range []string{"customer", "basket", "visit", "stock", "depot"} {
			if bytes.Contains(key, []byte(word)) {
				t.Fatalf("key %s contains %q, a word from the original keys", key, word)
			}
		}
		for size, kind := range map[int]int{200: 0, 1000: 1, 40: 2} {
			if math.Abs(float64(len(r.Frame)-size-len(key))) < 60 {
				kinds[kind]++
				lengths[kind] += len(key)
			}
		}
	}
	for kind, want := range []int{6000, 3000, 1000} {
		if kinds[kind] != want {
			t.Errorf("kind %d: %d keys, want %d (%v)", kind, kinds[kind], want, fitted.Notes)
		}
	}
	for kind, want := range []float64{float64(len("customer:100000:basket")), float64(len("visit:") + 32)} {
		if got := float64(lengths[kind]) / float64(kinds[kind]); math.Abs(got-want) > 3 {
			t.Errorf("kind %d: keys of %.1f bytes, want %.1f", kind, got, want)
		}
	}
}

// TestTagsAreShared fits templates that share hash tags of unequal size. One of
// the templates also has keys without tags. The new keys must have the same
// distribution over slots and tags.
func TestTagsAreShared(t *testing.T) {
	miner := template.New()
	miner.Spread = true
	oldSlots, oldTags := map[slot.Slot]int{}, map[string]int{}
	for i := range 9000 {
		tag := i % 90 * (i % 7)
		text := fmt.Sprintf("basket:{shopper-%d}:%d", tag, 100_000+i)
		switch i % 3 {
		case 1:
			text = fmt.Sprintf("parcel:{shopper-%d}:%d", tag, 100_000+i)
		case 2:
			text = fmt.Sprintf("address:with-a-long-name:%d", 100_000+i)
		}
		miner.Add(&keyset.Key{Text: []byte(text), Count: 1})
		oldSlots[slot.Of([]byte(text))]++
		if tag, tagged := slot.Tag([]byte(text)); tagged {
			oldTags[string(tag)]++
		}
	}
	fitted := Fit(Shape{Name: "fit", Templates: miner.Templates(), BySlot: true})
	w, err := fitted.Spec.Compile(workloads.Options{Seed: 1, Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	newSlots, newTags := map[slot.Slot]int{}, map[string]int{}
	for i := range w.Keys() {
		key := w.AppendKey(nil, i)
		newSlots[slot.Of(key)]++
		if tag, tagged := slot.Tag(key); tagged {
			newTags[string(tag)]++
		}
	}
	if !maps.Equal(oldSlots, newSlots) {
		t.Errorf("per-slot key counts differ: the new keys use %d slots, the old ones %d", len(newSlots), len(oldSlots))
	}
	if a, b := slices.Sorted(maps.Values(oldTags)), slices.Sorted(maps.Values(newTags)); !slices.Equal(a, b) {
		t.Errorf("keys per tag: got %v, want %v", b, a)
	}
}

// TestReadOnlyKeysGetNoWrites fits a log in which one kind of key is only read,
// and another only written.
func TestReadOnlyKeysGetNoWrites(t *testing.T) {
	miner := template.New()
	for i := range 1000 {
		miner.Add(&keyset.Key{Text: fmt.Appendf(nil, "country:%d:name", i), Count: 1, HasOps: true, Ops: 3})
		miner.Add(&keyset.Key{Text: fmt.Appendf(nil, "visit:%032x", uint64(i)*0x9E3779B97F4A7C15), Count: 1, HasOps: true, Ops: 1, Writes: 1})
	}
	weights := map[string]float64{}
	for _, op := range Fit(Shape{Name: "fit", Templates: miner.Templates()}).Spec.Operations {
		weights[op.Command] += *op.Weight
	}
	if share := weights["SET"] / (weights["SET"] + weights["GET"]); math.Abs(share-0.25) > 0.001 {
		t.Errorf("%.3f of the operations are writes, want 0.25", share)
	}
}
