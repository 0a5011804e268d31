package workloads

import (
	"bytes"
	"reflect"
	"testing"

	"slotbench/internal/load/request"
)

// TestBatchesEqualSingleRequests checks that requests made in batches equal the
// requests made one by one.
func TestBatchesEqualSingleRequests(t *testing.T) {
	t.Parallel()
	const checked = benchmarkHead + "checked: true\noperations: [{command: SET}, {command: GET}]"
	compared := 0
	for _, text := range []string{everything, collections, checked, benchmarkHead + "operations: [{command: GET}]\npopularity: {kind: zipf}"} {
		w := mustParse(t, text, Options{Seed: 5, Streams: 3})
		if w.load.unbatched && text != checked {
			continue
		}
		compared++
		together, apart := w.Stream(2).(request.BatchSource), w.Stream(2)
		var b request.Batch
		var want request.Request
		for n := range 60 {
			b.Empty()
			if !together.NextBatch(&b, n) || len(b.Items) != n {
				t.Fatalf("NextBatch failed or made %d requests, want %d", len(b.Items), n)
			}
			for i := range n {
				want.Outcome = request.Outcome{}
				apart.Next(&want)
				if got := b.Request(i); !reflect.DeepEqual(*got, want) {
					t.Fatalf("request %d of %d:\ngot  %+v\nwant %+v", i, n, *got, want)
				}
			}
		}
	}
	if compared < 2 {
		t.Errorf("only %d workloads make batches, want at least 2", compared)
	}
}

// TestOnlyPopularityChangesNoKey compares workloads with twins that draw all keys
// with drawFor, and so with every rule that a pick may have.
func TestOnlyPopularityChangesNoKey(t *testing.T) {
	t.Parallel()
	short := 0
	for rule, text := range map[string]string{
		"none":   benchmarkHead + "operations: [{command: GET}, {command: SET}]\npopularity: {kind: zipf}",
		"insert": benchmarkHead + "operations: [{command: GET}, {command: SET, insert: true}]",
		"recent": benchmarkHead + "operations: [{command: GET, recent: 3}, {command: SET}]",
		"hot": "name: b\nkeys: 100\noperations: [{command: GET}]\n" +
			`families: [{name: a, key: "a:%d", shapes: "keys bytes\n1 500\n99 5", ` +
			`hot: "` + hotColumns + `\n5 1 1 500000 0"}]`,
		"shared": "name: b\nkeys: 1000\nfamilies: [{name: a, key: 'a:%d', weight: 99}, {name: b, key: 'b:%d'}]\n" +
			"operations: [{name: both, families: [a], steps: [{command: GET}, {command: GET, family: b}]}]",
		"many": everything,
	} {
		w, twin := mustParse(t, text, Options{Seed: 5, Streams: 3}), mustParse(t, text, Options{Seed: 5, Streams: 3})
		for i := range twin.load.picks {
			if p := &twin.load.picks[i]; p.onlyPopularity {
				p.onlyPopularity = false
				short++
			}
		}
		ours, plain := w.Stream(1), twin.Stream(1)
		var got, want request.Request
		for i := range 1000 {
			ours.Next(&got)
			plain.Next(&want)
			if !bytes.Equal(got.Frame, want.Frame) {
				t.Fatalf("rule %s, request %d: %q, want %q", rule, i, got.Frame, want.Frame)
			}
		}
	}
	if short < 3 {
		t.Errorf("%d picks draw only by popularity, want at least 3", short)
	}
}
