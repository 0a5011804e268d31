package report

import (
	"strings"
	"testing"

	"slotbench/results"
	"slotbench/results/compare"
)

func withPopularity(rec *results.Record, kind string) {
	rec.Config.Workload = map[string]any{"families": []any{map[string]any{}}, "popularity": map[string]any{"kind": kind}}
	rec.Flags = []results.Flag{{Name: "popularity", Value: kind}}
}

func TestTheSummaryOfARunNamesAChosenDistribution(t *testing.T) {
	for _, c := range []struct {
		flag, value string
		isNamed     bool
	}{
		{flag: "popularity", value: "hotspot", isNamed: true},
		{flag: "workload", value: "shop.yaml", isNamed: true},
		{flag: "workload", value: "shop", isNamed: false},
	} {
		rec := full()
		withPopularity(rec, "hotspot")
		rec.Name = "shop"
		rec.Flags = []results.Flag{{Name: c.flag, Value: c.value}}
		var out strings.Builder
		if err := Summary(&out, rec, Options{}); err != nil {
			t.Fatal(err)
		}
		if text := strings.Join(strings.Fields(out.String()), " "); strings.Contains(text, "hotspot (20 % of the keys get 80 %)") != c.isNamed {
			t.Errorf("--%s %s gives:\n%s", c.flag, c.value, out.String())
		}
	}
}

func TestTwoDistributionsFitSideBySide(t *testing.T) {
	sides := []compare.Side{contender("before", 1, 1), contender("after", 1, 1)}
	withPopularity(sides[0].Runs[0].Record, "exponential")
	withPopularity(sides[1].Runs[0].Record, "hotspot")
	c, err := compare.Compare(sides, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := ComparisonSummary(&out, c, Options{Width: 80}); err != nil || strings.Count(out.String(), "\n verdict") != 1 {
		t.Errorf("got %v and:\n%s", err, out.String())
	}
}
