package preflight

import (
	"strings"
	"testing"

	"slotbench/workloads"
)

func TestFillWarnings(t *testing.T) {
	steps := []workloads.Step{{Command: "SET"}, {Command: "GET {key}", Misses: 0.07}}
	for _, c := range []struct {
		operation workloads.Mix
		removes   bool
		want      string
	}{
		{workloads.Mix{Command: "GET", Misses: 0.2}, false, "{command: GET, weight: 80} and {iteration: true, weight: 20,"},
		{workloads.Mix{Command: "GET", Misses: 0.2}, true, "does not fill"},
		{workloads.Mix{Steps: steps}, false, "For 7 % misses"},
		{workloads.Mix{Steps: steps, Transaction: true}, false, ""},
		{workloads.Mix{Command: "HGET", Misses: 0.2}, false, ""},
		{workloads.Mix{Command: "GET"}, false, ""},
	} {
		got := ""
		for _, warning := range fillWarnings([]workloads.Mix{c.operation}, c.removes) {
			got += warning.Text
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q, want %q", c.operation, got, c.want)
		}
	}
}
