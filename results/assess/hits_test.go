package assess

import (
	"math"
	"testing"

	"slotbench/results"
)

func TestAHitRatioOfFewReadsHasARange(t *testing.T) {
	for _, c := range []struct {
		hits, misses int64
		margin       float64
	}{{24, 18, 0.153}, {1800, 200, 0}, {900, 1100, 0.022}, {1500, 1500, 0}, {400, 0, 0}, {35, 0, 0.086}} {
		ratio := float64(c.hits) / float64(c.hits+c.misses)
		f := Run(&results.Record{Totals: results.Totals{Requests: 5000, Seconds: 10, Hits: c.hits, Misses: c.misses, HitRatio: &ratio}}).Figure("hits")
		if math.Abs(f.Value-f.Low-c.margin) > 0.001 || math.Abs(f.High-min(1, f.Value+c.margin)) > 0.001 || (f.Why != "") != (c.margin > 0) {
			t.Errorf("%+v: got %+v", c, f)
		}
	}
}
