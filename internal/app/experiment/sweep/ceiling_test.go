package sweep

import (
	"fmt"
	"math"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// answered gives a run with so many cores a node for each count of requests.
func answered(r *results.Record, cores int, ops ...int64) *results.Record {
	r.Config.Cores = cores
	r.Nodes = lists.Map(ops, func(n int64) results.Node { return results.Node{Ops: n} })
	return r
}

func TestUsableShare(t *testing.T) {
	threads := func(n string) *results.Record {
		return &results.Record{Target: results.Target{Settings: map[string]string{"io-threads": n}}}
	}
	replicas := func(ops ...int64) *results.Record {
		return &results.Record{Replicas: lists.Map(ops, func(n int64) results.Replica { return results.Replica{Ops: n} })}
	}
	for name, c := range map[string]struct {
		run  *results.Record
		want float64
	}{
		"twice its share":            {answered(threads("1"), 4, 10, 50, 30, 10), 0.5},
		"one node with threads":      {answered(threads("8"), 8, 100), 1},
		"two nodes with threads":     {answered(threads("4"), 8, 20, 80), 0.625},
		"more nodes than cores":      {answered(threads("1"), 2, 10, 50, 30, 10), 1},
		"fewer nodes than cores":     {answered(threads("1"), 8, 50, 50), 1},
		"replicas take all reads":    {answered(replicas(80, 10), 2, 8, 2), 0.625},
		"replicas share the reads":   {answered(replicas(40, 10), 2, 40, 10), 1},
		"an open loop is at no peak": {answered(&results.Record{Pacing: new(results.Pacing)}, 2, 90, 10), 0},
	} {
		if got := usableShare(c.run); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%s: got %g, want %g", name, got, c.want)
		}
	}
}

func TestLinesOfASweepThatBeginsAtTwoCores(t *testing.T) {
	r := planted{"cores=2,4", [][]float64{{100, 120}}, 0, 5, func(point int, r *results.Record) {
		answered(r, 2<<point, [][]int64{{625, 375}, {500, 200, 200, 100}}[point]...)
		r.Totals.OpsPerSec = []float64{100, 120}[point]
	}}.analyse(t, 1)
	if got := r.Curves[0].Points[1].Efficiency.Value; math.Abs(got-0.6) > 1e-9 {
		t.Errorf("the efficiency is %g, want 0.6", got)
	}
	got := ""
	for _, line := range r.chart(r.Metric).Lines {
		got += fmt.Sprintf("%s %.0f %.0f; ", line.Kind, line.Points[0].Y, line.Points[1].Y)
	}
	if want := "measured 100 120; ideal 100 200; keys' ceiling 100 125; "; got != want {
		t.Errorf("got the lines %q, want %q", got, want)
	}
}
