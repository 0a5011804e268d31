package command

import "testing"

// TestRates checks the rates for counters that grow evenly.
func TestRates(t *testing.T) {
	var w vitals
	if w.rates() != (rates{}) {
		t.Error("got nonzero rates before the first sample")
	}
	for i := range int64(20) {
		w.samples[w.next] = counterSample{1000 + i*250, i * 100, i * 50, i * 25, i * 75, i * 125}
		w.next = (w.next + 1) % samplesKept
		if i == 0 {
			continue
		}
		if got := w.rates(); got != (rates{400, 200, 100, 300, 500}) {
			t.Fatalf("after %d samples: %+v", i+1, got)
		}
	}
}
