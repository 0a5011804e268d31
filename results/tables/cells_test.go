package tables

import (
	"testing"

	"slotbench/internal/redis/product"
	"slotbench/results"
)

func TestTheBuiltInServerHasItsOwnVersion(t *testing.T) {
	loadgen := results.Environment{Tool: "0.15.0"}
	for _, c := range []struct {
		target results.Target
		want   string
	}{
		{results.Target{Product: product.Reference, Build: "0.14.0"}, "0.14.0"},
		{results.Target{Product: product.Reference, Launched: true}, "0.15.0"},
		{results.Target{Product: product.Reference}, ""},
		{results.Target{Product: "redis", Launched: true}, ""},
	} {
		if got := Build(c.target, loadgen); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.target, got, c.want)
		}
	}
}
