package assess

import (
	"math"
	"testing"

	"slotbench/internal/base/notice"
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

func TestAnUnsettledCacheCanStillFailAGate(t *testing.T) {
	rec := goodRecord()
	rec.Totals.HitRatio = new(0.4)
	rec.Notify(notice.Kind{Code: "cache_unsettled", Severity: notice.Warning, Metrics: []string{"hits"}}.New("planted"))
	if f := Run(rec).Figure("hits"); f.Kind != AtLeast || f.Low != 0.4 || f.High < 0.79 || f.High > 0.81 {
		t.Errorf("the hit ratio is %+v, want at least 40 %% and at most 80 %%", f.Range)
	}
}
