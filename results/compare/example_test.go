package compare_test

import (
	"fmt"

	"slotbench/results"
	"slotbench/results/compare"
)

// This example compares five runs each of two systems, to find out whether the
// second is faster.
func Example() {
	side := func(name string, rates ...float64) compare.Side {
		s := compare.Side{Name: name}
		for i, rate := range rates {
			s.Runs = append(s.Runs, compare.Run{Path: fmt.Sprintf("runs/%s-%d", name, i), Record: &results.Record{
				Totals: results.Totals{Requests: 100_000, Seconds: 10, OpsPerSec: rate, AtSaturation: true},
			}})
		}
		return s
	}
	c, err := compare.Compare([]compare.Side{
		side("before", 100_000, 101_000, 99_500, 100_300, 99_900),
		side("after", 120_000, 121_500, 119_000, 120_400, 120_800),
	}, compare.Options{Seed: 1})
	if err != nil {
		fmt.Println(err)
		return
	}
	change := c.Against[0].Changes[0]
	fmt.Printf("%s: %s, %.2f times as much\n", change.Metric, change.Outcome, change.Ratio)
	// Output: throughput: better, 1.20 times as much
}
