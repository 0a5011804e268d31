package workloads

import (
	"reflect"
	"strings"
	"testing"

	"slotbench/internal/load/request"
)

func TestThePreloadMakesTheSameRequestsInBatches(t *testing.T) {
	t.Parallel()
	const (
		part, parts = 3, 7
		ratePerSec  = 20
		small       = "name: b\nkeys: 300\n"
	)
	for _, c := range []struct {
		name, text string
		batched    bool
	}{
		{"strings", small + "families: [{name: k, key: 'k:%d'}]\noperations: [{command: GET}]", true},
		{"TTLs", small + "families: [{name: k, key: 'k:%d'}]\noperations: [{command: SET, ttl: 60s}]", true},
		{"tags", small + "families: [{name: k, key: 't{%[tag]d}:%[member]d', tags: {keys_per_tag: 5}}]\noperations: [{command: GET}]", true},
		{"chunks", small + "families: [{name: k, key: 'k:%d', type: list, elements: '5:1,1100:1'}]\noperations: [{command: 'LLEN {key}'}]", true},
		{"large values", small + "families: [{name: k, key: 'k:%d', value_size: 300000}]\noperations: [{command: GET}]", true},
		{"transactions", small + "families: [{name: k, key: 'k:%d', type: list, ttl: 60s}]\noperations: [{command: 'LLEN {key}'}]", false},
	} {
		w := mustParse(t, c.text, Options{Seed: 5})
		apart := w.PreloadFor(ratePerSec, part, parts)
		together := w.PreloadFor(ratePerSec, part, parts).(request.BatchSource)
		var want request.Request
		for b := new(request.Batch); together.NextBatch(b, 13); b.Empty() {
			if last := b.Items[len(b.Items)-1]; last.At >= fullBatchBytes || len(b.Items) > 13 {
				t.Fatalf("%s: a batch has %d requests and %d bytes", c.name, len(b.Items), len(b.Frames))
			}
			for i := range b.Items {
				if got := b.Request(i); !apart.Next(&want) || !reflect.DeepEqual(*got, want) {
					t.Fatalf("%s: request %d is %.80q, want request %d, %.80q", c.name, got.Seq, got.Frame, want.Seq, want.Frame)
				}
			}
		}
		if left := apart.Next(&want); left == c.batched {
			t.Errorf("%s: requests are left after the batches: %t, want %t", c.name, left, !c.batched)
		}
	}
}

func TestAPreloadedKeyKeepsItsNumberBeyond32Bits(t *testing.T) {
	const part = 1 << 32
	w := mustParse(t, strings.Replace(benchmarkHead, "100000", "5000000000", 1)+"operations: [{command: GET}]", Options{})
	var b request.Batch
	if w.Preload(part, part+1).(request.BatchSource).NextBatch(&b, 1) && b.Request(0).Seq != part+1 {
		t.Errorf("key %d has the number %d", part+1, b.Request(0).Seq)
	}
}
