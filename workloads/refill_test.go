package workloads

import (
	"bytes"
	"strings"
	"testing"

	"slotbench/internal/load/request"
)

// TestRefill pretends that a GET has missed each key of a workload once. The
// SET that follows must store the same value as the preload, except for the
// stamp. It must have the time to live of the workload's SETs.
func TestRefill(t *testing.T) {
	compile := func(text string) *Workload {
		t.Helper()
		spec, err := Parse("t.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		w, err := spec.Compile(Options{Seed: 3, Streams: 1, Prefix: "p:"})
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	const head = "name: t\nkeys: 200\nvalue_size: 30-60\n"
	values := func(r *request.Request) []byte {
		at := r.KeyAt + r.KeyLen + len("\r\n$30\r\n")
		return r.Frame[at+request.StampBytes:]
	}
	for _, ttl := range []string{"", ", ttl: 60s"} {
		w := compile(head + "families:\n  - {name: a, key: 'a:%d'}\n  - {name: b, key: '{%[tag]d}:%[member]d', tags: {keys_per_tag: 10}}\n" +
			"operations:\n  - {command: GET, weight: 9}\n  - {command: SET, weight: 1" + ttl + "}\n")
		refill := w.Refill(1, true)
		preload := w.Preload(0, 1)
		var stored, next request.Request
		for n := 0; preload.Next(&stored); n++ {
			missed := request.Request{Op: 0, Frame: stored.Frame, KeyAt: stored.KeyAt, KeyLen: stored.KeyLen, Slot: stored.Slot}
			if !refill(0, &missed, &next) {
				t.Fatalf("refill made no SET for %s", stored.Key())
			}
			value, _, expires := strings.Cut(string(values(&next)), "\r\n$2\r\nPX\r\n$5\r\n60000")
			if !bytes.Equal(next.Key(), stored.Key()) || next.Slot != stored.Slot || !next.Write || next.Stream != request.FillStream ||
				!strings.HasPrefix(string(values(&stored)), strings.TrimSuffix(value, "\r\n")) || expires != (ttl != "") {
				t.Fatalf("after a miss, refill made %q, which does not match the preload's %q", next.Frame, stored.Frame)
			}
		}
		for _, other := range []request.Request{
			{Op: 1, Frame: []byte("p:a:1"), KeyLen: 5}, {Op: 0, Frame: []byte("p:c:1"), KeyLen: 5}, {Op: 0, Frame: []byte("p:a:999999"), KeyLen: 10},
		} {
			if refill(0, &other, &next) {
				t.Errorf("refill made %q for operation %d on key %s; want no request", next.Frame, other.Op, other.Frame)
			}
		}
	}
}
