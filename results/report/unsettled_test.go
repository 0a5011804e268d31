package report

import (
	"strings"
	"testing"

	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

func TestAnUnsettledHitRatioHasARowWithARemark(t *testing.T) {
	rec := full()
	rec.Totals.HitRatio = new(1.0)
	before := assess.Run(rec).Figure("hits")
	rec.Notify(tables.HitsUnsettled.New("not settled"))
	h := runHeadline(rec)
	if remark := h.columns[0].remark("hits"); !hasRow(h.rows, "hits") || !strings.HasSuffix(remark, "; not settled") {
		t.Errorf("remark %q in %q", remark, headlineLines(h))
	}
	if after := assess.Run(rec).Figure("hits"); after.Kind != before.Kind || after.Why != before.Why {
		t.Errorf("the figure has changed from %+v to %+v", before, after)
	}
	if hasRow(runsHeadline([]*results.Record{rec, rec}).rows, "hits") {
		t.Error("a table without remarks has got a row")
	}
}
