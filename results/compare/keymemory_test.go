package compare

import (
	"fmt"
	"math"
	"testing"
	"time"

	"slotbench/internal/redis/product"
	"slotbench/results"
)

// keyMemoryChange returns the change in memory per key between two sides of 20,000 keys. The
// keys of the second take 800 B instead of 400, and the clients of both add 100 B for each key.
func keyMemoryChange(t *testing.T, ofSecond func(*results.Record)) *Change {
	t.Helper()
	const keys = 20_000
	var sides []Side
	for i, name := range []string{"a", "b"} {
		side := Side{Name: name}
		for run := range int64(8) {
			bytes := int64(400*(1+i))*keys + run*1000
			rec := &results.Record{
				Verdict: results.Verdict{Status: results.Valid},
				Started: time.Unix(100*int64(i)+run, 0),
				Target:  results.Target{Launched: true, Product: "redis"},
				Totals:  results.Totals{Requests: 1000, Succeeded: 1000, Seconds: 1, OpsPerSec: 1000, AtSaturation: true},
				Nodes: []results.Node{{
					PreloadGrowth: &results.Growth{Keys: keys, Bytes: bytes},
					Growth:        &results.Growth{Keys: keys, Bytes: bytes + 100*keys},
				}},
			}
			if i == 1 {
				ofSecond(rec)
			}
			side.Runs = append(side.Runs, Run{Path: fmt.Sprint(name, run), Record: rec})
		}
		sides = append(sides, side)
	}
	c, err := Compare(sides, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c.Against[0].Change("memory.key")
}

func TestWhenMoreMemoryPerKeyIsWorse(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*results.Record)
		outcome string
		ratio   float64
	}{
		"equal systems":                    {func(*results.Record) {}, Worse, 2},
		"one has evicted keys":             {func(r *results.Record) { r.Evictions = &results.Evictions{} }, NoClaim, 2},
		"one has the reference's own heap": {func(r *results.Record) { r.Target.Product = product.Reference }, NoClaim, 2},
	} {
		if got := keyMemoryChange(t, c.change); got.Outcome != c.outcome || math.Abs(got.Ratio-c.ratio) > 0.01 {
			t.Errorf("%s: %s at a ratio of %.2f (%s), want %s at %g", name, got.Outcome, got.Ratio, got.Note, c.outcome, c.ratio)
		}
	}
}

func TestRunsOfAnOlderReleaseCompareByTheirWholeGrowth(t *testing.T) {
	got := keyMemoryChange(t, func(r *results.Record) { r.Nodes[0].PreloadGrowth = nil })
	if got.Interval == nil || math.Abs(got.Ratio-900.0/500) > 0.01 {
		t.Errorf("%s at a ratio of %.2f (%s), want 1.8", got.Outcome, got.Ratio, got.Note)
	}
}
