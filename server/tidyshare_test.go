package server

import (
	"testing"

	"slotbench/server/internal/store"
)

func TestFragmentationGetsMoreTime(t *testing.T) {
	const mb = 1 << 20
	for f, want := range map[store.Footprint]float64{
		{}:                                leastTidyShare,
		{Used: 1 * mb, Taken: 10 * mb}:    leastTidyShare,
		{Used: 200 * mb, Taken: 210 * mb}: leastTidyShare,
		{Used: 200 * mb, Taken: 280 * mb}: mostTidyShare,
	} {
		if got := tidyShare(f); got != want {
			t.Errorf("%+v: %g of the time, want %g", f, got, want)
		}
	}
}
