package combine

import (
	"math"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/results"
)

// timesOf returns a run with a request for each number in a range. They are so far apart that each rank has its own value.
func timesOf(t *testing.T, from, to int64) Times {
	h := hdrhistogram.New(1, results.MaxNanos, 3)
	counts := map[int64]int64{}
	for i := from; i < to; i++ {
		nanos := 1000 + i*i*i
		counts[nanos]++
		if err := h.RecordValue(nanos); err != nil {
			t.Fatal(err)
		}
	}
	text, err := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
	if err != nil {
		t.Fatal(err)
	}
	return Times{results.LatencyOf(counts), string(text)}
}

func TestPooledRunsEqualOneLongRun(t *testing.T) {
	for _, requests := range []int64{3, 10, 50, 149, 150, 499, 500, 501, 700, 1500, 2500} {
		want := timesOf(t, 0, requests).Latency
		got := Latency([]Times{timesOf(t, requests/3, requests), {}, timesOf(t, 0, requests/3)})
		if math.Abs(got.Mean/want.Mean-1) < 1e-12 {
			got.Mean = want.Mean
		}
		if got != want {
			t.Errorf("%d requests: got %+v, want %+v", requests, got, want)
		}
	}
}

func TestRunsWithoutHistogramsGiveATypicalLatency(t *testing.T) {
	run := timesOf(t, 0, 10)
	if got := Latency([]Times{run, {Latency: run.Latency}}); math.Abs(got.P99/run.P99-1) > 1e-9 || got.Count != 2*run.Count {
		t.Errorf("got %+v", got)
	}
}

func TestTypical(t *testing.T) {
	for want, values := range map[float64][]float64{7: {7}, 20: {4, 100}, 3: {0, 3, 900}, 5: {5, 5, 5, 5, 9000}} {
		if got := Typical(values); math.Abs(got-want) > 1e-9 {
			t.Errorf("%v: got %g, want %g", values, got, want)
		}
	}
}
