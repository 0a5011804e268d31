package assess

import (
	"math"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/results"
)

func TestRangesOnANoisyMachine(t *testing.T) {
	probed := func(busy, high float64) func(*results.Record) {
		return func(r *results.Record) {
			r.Probe = &results.Phase{OpsPerSec: 600, BusyShare: busy, HighPerSec: high, LimitedBy: results.LimitedByServer}
		}
	}
	for name, c := range map[string]struct {
		change    func(*results.Record)
		metric    string
		low, high float64
	}{
		"a peak that needs little CPU": {probed(0.05, 870), "throughput", 600, 600},
		"one that needs much":          {probed(0.4, 870), "throughput", 600, 2400},
		"one that swung":               {probed(0.05, 1200), "throughput", 300, 1200},
		"a distant server":             {func(*results.Record) {}, "p50", 20e3, 22e3},
	} {
		rec := goodRecord()
		rec.Totals.Response = results.Latency{Count: 1000, Min: 20e3, P50: 22e3, P99: 30e3}
		rec.Environment = results.Environment{OthersShare: 0.9, Waits: &results.CPUWaits{OthersShare: 0.5}}
		c.change(rec)
		if f := Run(rec).Figure(c.metric); math.Abs(f.Low-c.low) > 1 || math.Abs(f.High-c.high) > 1 {
			t.Errorf("%s: %g to %g, want %g to %g", name, f.Low, f.High, c.low, c.high)
		}
	}
}

func TestSlowRepliesAreNoStall(t *testing.T) {
	h := hdrhistogram.New(1, results.MaxNanos, 3)
	_ = h.RecordValues(200e6, 20)
	slow, _ := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
	for withoutReply, want := range map[float64]string{0.001: Measured, 0.2: AtLeast} {
		rec := closedRecord()
		rec.Totals.Response = results.Latency{Count: 10_000, Mean: 1400, P50: 1000, P99: 1000, Max: 200e3}
		rec.Totals.ResponseHDR = string(slow)
		rec.Totals.StallSeconds = &withoutReply
		if got := Run(rec).Figure("p99").Kind; got != want {
			t.Errorf("%g s without a reply: p99 is %s, want %s", withoutReply, got, want)
		}
	}
}
