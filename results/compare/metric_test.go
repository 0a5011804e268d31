package compare

import (
	"bytes"
	"strings"
	"testing"

	"slotbench/results"
)

func metricOf(t *testing.T, name string, rec *results.Record) (float64, bool) {
	t.Helper()
	m, err := MetricNamed(name)
	if err != nil {
		t.Fatal(err)
	}
	return m.Value(rec)
}

func TestDeliveriesAreCompared(t *testing.T) {
	rec := &results.Record{}
	for _, name := range []string{"delivery.p99", "delivery.p999", "lost"} {
		if _, ok := metricOf(t, name, rec); ok {
			t.Errorf("%s has a value although the run had no receivers", name)
		}
	}
	one, none := int64(1), int64(0)
	rec.Deliveries = []results.Delivery{
		{Expected: 60, Lost: &one, Response: results.Latency{Count: 59, P99: 300}},
		{Expected: 40, Lost: &none, Response: results.Latency{Count: 40, P99: 500}},
		{Lost: &none}, // nobody published to it
	}
	if p99, ok := metricOf(t, "delivery.p99", rec); !ok || p99 != 500 {
		t.Errorf("delivery.p99 = %v, %v; want 500, true", p99, ok)
	}
	if lost, ok := metricOf(t, "lost", rec); !ok || lost != 0.01 {
		t.Errorf("lost = %v, %v; want 0.01, true", lost, ok)
	}
	rec.Deliveries[1].Lost = nil
	if lost, ok := metricOf(t, "lost", rec); ok {
		t.Errorf("lost %v, although one group does not report it", lost)
	}
}

func TestMemoryIsCompared(t *testing.T) {
	mb, none := int64(1e6), int64(0)
	for _, test := range []struct {
		nodes          []results.Node
		memory, perKey float64 // 0: not measured
	}{
		{nil, 0, 0},
		{[]results.Node{{RSSBytes: &mb, Keys: 3000}, {RSSBytes: &mb, Keys: 1000}}, 2e6, 500},
		{[]results.Node{{RSSBytes: &mb, Keys: 3000}, {Keys: 1000}}, 0, 0},
		{[]results.Node{{RSSBytes: &none, Keys: 3000}}, 0, 0},
		{[]results.Node{{RSSBytes: &mb, Keys: -1}, {RSSBytes: &mb, Keys: 5}}, 2e6, 0},
		{[]results.Node{{RSSBytes: &mb}}, 1e6, 0},
	} {
		rec := &results.Record{Nodes: test.nodes}
		for name, want := range map[string]float64{"memory": test.memory, "memory.key": test.perKey} {
			if got, ok := metricOf(t, name, rec); got != want && ok || ok != (want > 0) {
				t.Errorf("%s of %+v: %v, %v; want %v", name, test.nodes, got, ok, want)
			}
		}
	}
}

func TestBenchstatLeavesOutAThroughputThatIsNotClaimed(t *testing.T) {
	sides := []Side{side("a", 1, 1), side("b", 1, 1)}
	sides[1].Runs[0].Record.Verdict.NoClaim = "half of it\nfailed"
	var out bytes.Buffer
	if err := comparison(t, sides...).Benchstat(&out); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(out.String(), "/Throughput "); n != 1 {
		t.Errorf("got %d throughput lines, want 1, in\n%s", n, out.String())
	}
	if !strings.Contains(out.String(), ": no throughput, half of it failed\n") {
		t.Errorf("the reason for the missing throughput is not in\n%s", out.String())
	}
}

// TestPromotedNodesDoNotCount checks that a node that joined during a run does
// not make its target differ from that of the other side.
func TestPromotedNodesDoNotCount(t *testing.T) {
	sides := []Side{side("a", 1, 1), side("b", 1, 1)}
	for i := range sides {
		sides[i].Runs[0].Record.Nodes = make([]results.Node, 3)
	}
	joined := &sides[1].Runs[0].Record.Nodes
	*joined = append(*joined, results.Node{Joined: true})
	c := comparison(t, sides...)
	if !strings.Contains(c.Sides[1].Product, "3 nodes") {
		t.Errorf("Product = %q, want it to mention 3 nodes", c.Sides[1].Product)
	}
	for _, d := range c.Differs {
		if strings.HasPrefix(d, "nodes:") {
			t.Errorf("a node that joined during the run counts as a difference: %s", d)
		}
	}
}
