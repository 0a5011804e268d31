package trend

import (
	"flag"
	"math"
	"math/rand/v2"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

var (
	histories = flag.Int("histories", 40, "number of simulated histories")
	seed      = flag.Uint64("seed", 1, "seed of the simulated histories")
)

// simulatedNights returns 8 to 40 nights of 1 to 10 runs. Each metric has an effect of the
// night of 3 %, which the night's runs share, and an effect of the run of 2 %.
func simulatedNights(r *rand.Rand) (runs []compare.Run, perNight int) {
	perNight = 1 + r.IntN(10)
	var ofNight [5]float64
	runs = inBatches(r, 8+r.IntN(33), perNight, func(_, n int, rec *results.Record) {
		latency := &rec.Totals.Response
		metrics := [...]*float64{&latency.P50, &latency.P99, &latency.P999, &rec.Totals.OpsPerSec, rec.Nodes[0].CPUSeconds}
		for i, usual := range [...]float64{200, 1000, 3000, 5000, 0.01} {
			if n == 0 {
				ofNight[i] = 0.03 * r.NormFloat64()
			}
			*metrics[i] = usual * math.Exp(ofNight[i]+0.02*r.NormFloat64())
		}
	})
	return runs, perNight
}

func TestSimulatedBatches(t *testing.T) {
	testkit.Long(t)
	const limit = "p99 < +10%"
	r := rand.New(rand.NewPCG(*seed, 0))
	var alarms, refused, missed int
	for range *histories {
		runs, perNight := simulatedNights(r)
		h := analyse(t, runs, limit)
		if s := h.Series[0]; len(s.Changes)+len(s.Outliers) > 0 {
			alarms++
		}
		if h.Gates[0].Outcome != gate.Held {
			refused++
		}
		for _, run := range runs[len(runs)-perNight:] {
			run.Record.Totals.Response.P99 *= 1.5
		}
		if analyse(t, runs, limit).Gates[0].Outcome != gate.Broken {
			missed++
		}
	}
	for _, c := range []struct {
		what  string
		count int
		most  float64
	}{
		{"unchanged histories show a change or outliers", alarms, 0.05},
		{"unchanged histories do not pass the gate", refused, 0.05},
		{"steps of 50 % do not fail the gate in their first night", missed, 0.01},
	} {
		n := float64(*histories)
		t.Logf("%d of %d %s", c.count, *histories, c.what)
		if float64(c.count) > n*c.most+2*math.Sqrt(n*c.most*(1-c.most)) {
			t.Errorf("seed %d: want at most %g %%", *seed, 100*c.most)
		}
	}
}
