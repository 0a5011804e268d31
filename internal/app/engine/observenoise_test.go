package engine

import (
	"testing"

	"slotbench/results"
)

func TestOnlyLightOpenLoopsGetJitterProbes(t *testing.T) {
	for _, test := range []struct {
		closed, asked bool
		ratePerCPU    float64
		want          string
	}{
		{false, false, 2500, ""},
		{false, false, 12_500, results.NoWakersHighRate},
		{false, true, 2500, results.NoWakersAsked},
		{true, false, 0, results.NoWakersClosedLoop},
	} {
		if got := whyNoJitterProbes(test.closed, test.asked, test.ratePerCPU); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
