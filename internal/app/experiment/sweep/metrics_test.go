package sweep

import (
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

func printed(t *testing.T, r *Result, format string) string {
	t.Helper()
	var out strings.Builder
	if err := (&Report{Result: r}).Output().Write(&out, format, human.Style{}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestOtherRowsAppearWhereTheyDiffer(t *testing.T) {
	for _, rates := range [][][]float64{{{5, 5}}, {{5, 5}, {5, 5}}} {
		for _, hits := range [][]float64{{0.08, 1}, {0, 1}, {0.5, 0.5}} {
			r := planted{"total-memory=4mb,64mb", rates, 0, 5, func(point int, r *results.Record) { r.Totals.HitRatio = &hits[point%2] }}.analyse(t, 1)
			if text := printed(t, r, "table"); strings.Contains(text, "hit ratio") != (hits[0] != hits[1]) {
				t.Errorf("hit ratios of %v give:\n%s", hits, text)
			}
			for format, want := range map[string]string{"json": `"hits"`, "csv": ",hit_share,", "csv-table": ",hit_share,"} {
				if !strings.Contains(printed(t, r, format), want) {
					t.Errorf("%s lacks %s", format, want)
				}
			}
		}
	}
}

func TestSaysIfTheSkewIsAveragedOverSeeds(t *testing.T) {
	for step := range uint64(2) {
		var seed uint64
		r := planted{"pipeline=1,4", [][]float64{{5, 5}}, 0, 3, func(_ int, r *results.Record) {
			seed += step
			r.Config.Seed = seed
			r.Skew.Ops = results.NodeSkew{Nodes: 3, MaxOverMean: 1.2}
		}}.analyse(t, 1)
		if text := printed(t, r, "table"); strings.Contains(text, "averaged over 3 seeds") != (step > 0) {
			t.Errorf("seeds that are %d apart give:\n%s", step, text)
		}
	}
}

func TestNoAnswerFromTooFewRequests(t *testing.T) {
	for requests, want := range map[int64]string{180: "between x 1 and 2 (900 requests in all are too few", 199: "no change"} {
		j := &journal{Systems: []string{"a"}, Varied: []Setting{{"x", []string{"1", "2"}}}, Metric: outsideP99, Rounds: 5, Runs: []int{5, 5}}
		run := &results.Record{Totals: results.Totals{Requests: requests}, Outside: &results.Latency{Count: requests, P99: 100}}
		r, err := analyse(j, func(string) (*results.Record, error) { return run, nil })
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(r.Answer[0], want) {
			t.Errorf("want %q in %q", want, r.Answer)
		}
	}
}

func TestAllPointsHaveTheMemoryPerKeyByOneMethod(t *testing.T) {
	r := planted{"pipeline=1,2", [][]float64{{100, 100}}, 0, 5, func(point int, r *results.Record) {
		r.Nodes = []results.Node{{Growth: &results.Growth{Keys: 1e5, Bytes: 4e7}}}
		if point == 0 {
			r.Nodes[0].PreloadGrowth = &results.Growth{Keys: 1e5, Bytes: 3e7}
		}
	}}.analyse(t, 1)
	for _, p := range r.points() {
		if bytes, _ := assess.Named("memory.key").Value(p.runs[0]); bytes != 400 {
			t.Errorf("pipeline %s: %g B a key, want 400", p.Value, bytes)
		}
	}
}
