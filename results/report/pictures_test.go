package report

import (
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/plot"
	"slotbench/results"
)

// certified returns a certificate in which the sent sizes differ from the
// specified ones.
func certified() *results.Certificate {
	ranks := &results.CertifiedSpread{UpTo: []int64{1, 2, 3, 100}, Asked: []float64{0.4, 0.2, 0.1, 0.3}, Sent: []float64{0.41, 0.2, 0, 0.39}, Samples: 900}
	sizes := &results.CertifiedSpread{UpTo: []int64{16, 64, 1024}, Asked: []float64{0.5, 0.25, 0.25}, Sent: []float64{0.25, 0.25, 0.5}, Samples: 90}
	return &results.Certificate{OneIn: 32, Samples: 900, Families: []results.CertifiedFamily{
		{Name: "user", Samples: 900, Exponent: &results.CertifiedExponent{Asked: 0.99, Sent: 0.98, Margin: 0.02}, Ranks: ranks, ValueSizes: sizes,
			KeySizes: &results.CertifiedSpread{UpTo: []int64{12}, Asked: []float64{1}, Sent: []float64{1}, Samples: 900},
			TagSizes: &results.CertifiedSpread{UpTo: []int64{1, 9}, Asked: []float64{}, Sent: []float64{0.5, 0.5}, Samples: 900}},
	}}
}

func calibrated() *results.Calibration {
	return &results.Calibration{CeilingPerSec: 90_000, FloorRate: 10_000, FloorP50US: 60, FloorP99US: 90, HarnessShare: new(0.2), Headroom: 9,
		FloorServiceMeanUS: new(55.0), Floors: []results.CalibrationFloor{{RatePerSec: 1000, P50US: 50, P99US: 80}, {RatePerSec: 50_000, P50US: 70, P99US: 200}}}
}

// TestDistributionsPicture checks that the table shows the distance between the
// specified and the sent sizes. Distributions without a picture must be left
// out.
func TestDistributionsPicture(t *testing.T) {
	rec := measured()
	p := distributionsPicture(rec)
	var rows []string
	for _, row := range p[0].Tables[0].Rows {
		rows = append(rows, strings.Join(row, "|"))
	}
	want := []string{
		"user|popularity, rank|2|2|100|100|100|100|9.0 %|4.5 %|900",
		"user|value bytes|16|64|1,024|1,024|1,024|1,024|25.0 %|14.3 %|90",
		"user|keys of the tag|–|1|–|9|–|9|–|4.5 %|900",
	}
	if !slices.Equal(rows, want) {
		t.Errorf("unexpected table rows: %q", rows)
	}
	rec.Certificate.Families[0].Ranks.Sent = nil // a damaged record
	if p := distributionsPicture(rec); len(p[0].Tables[0].Rows) != 2 {
		t.Errorf("damaged certificate: got %d rows, want 2", len(p[0].Tables[0].Rows))
	}
	rec.Certificate = nil
	if distributionsPicture(rec) != nil {
		t.Error("got a figure although the record has no certificate")
	}
}

// TestMeanParts checks that the parts add up to the mean. If they do not, they
// must not be shown.
func TestMeanParts(t *testing.T) {
	rec := measured()
	rec.Pacing.Error.Mean, rec.Pacing.Wait.Mean = 5, 4
	sum := 0.0
	parts := meanParts(rec)
	for _, p := range parts {
		sum += p.us
	}
	if len(parts) != 4 || math.Abs(sum/rec.Totals.Response.Mean-1) > 0.01 || parts[2].us != 55 {
		t.Errorf("got parts %v; want 4 parts that add up to %g, the third being 55", parts, rec.Totals.Response.Mean)
	}
	rec.Pacing.Wait.Mean *= 10
	if parts := meanParts(rec); parts != nil {
		t.Errorf("got parts %v although they do not add up to the mean; want nil", parts)
	}
}

func TestTickPower(t *testing.T) {
	for v, want := range map[float64]string{1: "1", 10: "10¹", 0.001: "10⁻³", 2e-5: "2·10⁻⁵", 0: "0"} {
		if got := tickPower(v); got != want {
			t.Errorf("%g: %s, want %s", v, got, want)
		}
	}
}

// TestRankBins checks that ranks with few expected requests are merged, and
// that no rank is lost.
func TestRankBins(t *testing.T) {
	s := distribution{CertifiedSpread: &results.CertifiedSpread{
		UpTo: []int64{1, 2, 4, 8, 16, 32}, Samples: 100,
		Asked: []float64{0.4, 0.3, 0.03, 0.02, 0.22, 0.03}, Sent: []float64{0.5, 0.2, 0, 0, 0.2, 0.1},
	}}
	var asked, sent float64
	var lasts []int64
	for _, b := range s.rankBins() {
		asked, sent, lasts = asked+b.asked, sent+b.sent, append(lasts, b.last)
	}
	if !slices.Equal(lasts, []int64{1, 2, 8, 32}) || math.Abs(asked-1) > 1e-9 || math.Abs(sent-1) > 1e-9 {
		t.Errorf("bins end at %v and their shares add up to %g and %g; want [1 2 8 32], 1 and 1", lasts, asked, sent)
	}
	s.Samples = 1
	if bins := s.rankBins(); len(bins) != 1 || bins[0].last != 32 {
		t.Errorf("with one sample: got bins %v, want a single bin that ends at 32", bins)
	}
}

func TestBarsOfManyNodesShowTheBusiest(t *testing.T) {
	rec := &results.Record{Nodes: make([]results.Node, 100)}
	rec.Nodes[70] = results.Node{Addr: "hot", Ops: 9}
	if bars := nodeBars(rec)[0].Image.(plot.Bars).Bars; len(bars) != maxBars || bars[0].Name != "hot" {
		t.Errorf("got %v, want %d bars with the busiest node first", bars, maxBars)
	}
}
